/* Uses every part of the C ABI once, through the header alone, with one file for each part. Prints
 * "smoke: N checks", or the check that failed. */
#include "check.h"

int checks;

static int versions() {
    CHECK(tollgate_abi_version() == TOLLGATE_ABI_VERSION);
    CHECK(strcmp(tollgate_version(), TOLLGATE_VERSION) == 0);
    CHECK(strcmp(tollgate_status_text(TOLLGATE_STATUS_OK), "ok") == 0);
    CHECK(strcmp(tollgate_status_text(-7), "unknown status") == 0);
    for (int32_t status = 0; status <= 9; status++) {
        /* The number 5 is no longer in use. */
        CHECK((strcmp(tollgate_status_text(status), "unknown status") == 0) == (status == 5));
    }
    CHECK(strcmp(tollgate_status_text(10), "unknown status") == 0);
    return 0;
}

int main() {
    if (versions() || test_settings() || test_decisions() || test_principals() || test_snapshots() || test_clocks() ||
        test_many_keys() || test_rates() || test_filter() || test_limiter()) {
        return 1;
    }
    printf("smoke: %d checks\n", checks);
    return 0;
}
