// Tests tollgate.hpp, one file for each part. Prints "cpp: N checks", or the check that failed.
#include "check.hpp"

void time_and_values();
void ownership();
void failures();
void decisions();
void snapshots();
void rates_and_buckets();
void filter_and_limiter();
void clocks();

int main() {
    CHECK(tollgate::abi_version() == tollgate::header_abi_version);
    CHECK(tollgate::version() == TOLLGATE_VERSION);
    time_and_values();
    ownership();
    failures();
    decisions();
    snapshots();
    rates_and_buckets();
    filter_and_limiter();
    clocks();
    std::printf("cpp: %d checks\n", checks.load());
}
