package io.tollgate.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NetworkTest {
    private static Set<String> used(Network network) {
        Set<String> addresses = new HashSet<>();
        Pods.part(0, 1, network).forEach(pod -> addresses.add(pod.address()));
        List.of("well-behaved-3", "restart-0", "restart-999", "producer-1")
                .forEach(id -> addresses.add(network.ofClient(id)));
        return addresses;
    }

    @Test
    void clientsHaveTheirOwnAddressesWhereThoseExist() {
        assertEquals(Pods.COUNT + 4, used(Network.of(address -> true)).size());
    }

    @Test
    void noClientTakesAnAddressThatTheMachineLacks() {
        assertEquals(Set.of("127.0.0.1"), used(Network.of("127.0.0.1"::equals)));
        assertEquals(Set.of("127.0.0.1"), used(Network.of(address -> address.startsWith("127.0.0."))));
    }
}
