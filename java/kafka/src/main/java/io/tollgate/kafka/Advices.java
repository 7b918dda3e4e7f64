package io.tollgate.kafka;

import net.bytebuddy.asm.Advice;
import net.bytebuddy.implementation.bytecode.assign.Assigner;

/**
 * The code that is added to Kafka's methods. Each piece calls {@link BrokerHook} or
 * {@link QuotaHook}, and discards anything that these throw.
 */
final class Advices {
    private Advices() {
    }

    /** KafkaApis.handleProduceRequest: returns at once if the agent handles the request. */
    static final class Produce {
        private Produce() {
        }

        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(@Advice.This Object apis, @Advice.Argument(0) Object request) {
            return BrokerHook.interceptProduce(apis, request);
        }
    }

    /** handleAddPartitionsToTxnRequest and handleAddOffsetsToTxnRequest: the same. */
    static final class AddToTransaction {
        private AddToTransaction() {
        }

        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(@Advice.This Object apis, @Advice.Argument(0) Object request) {
            return BrokerHook.interceptAddToTransaction(apis, request);
        }
    }

    /** handleEndTxnRequest: the same. */
    static final class EndTransaction {
        private EndTransaction() {
        }

        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(@Advice.This Object apis, @Advice.Argument(0) Object request) {
            return BrokerHook.interceptEndTransaction(apis, request);
        }
    }

    /** handleInitProducerIdRequest: the same. At its end, a new transactional ID has a producer ID. */
    static final class Init {
        private Init() {
        }

        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(@Advice.This Object apis, @Advice.Argument(0) Object request) {
            return BrokerHook.interceptInit(apis, request);
        }

        @Advice.OnMethodExit(onThrowable = Throwable.class, suppress = Throwable.class)
        static void exit(@Advice.This Object apis) {
            BrokerHook.initHandled(apis);
        }
    }

    /** The end of the constructor of KafkaApis. */
    static final class Created {
        private Created() {
        }

        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.This Object apis, @Advice.FieldValue("quotas") Object quotaManagers) {
            BrokerHook.created(apis, quotaManagers);
        }
    }

    /** The end of KafkaApis.close(). */
    static final class Closed {
        private Closed() {
        }

        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.This Object apis) {
            BrokerHook.closed(apis);
        }
    }

    /** The end of a method that builds Kafka's list of quota names. */
    static final class QuotaNames {
        private QuotaNames() {
        }

        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.Return Object names) {
            QuotaHook.addName(names);
        }
    }

    /**
     * The end of a method that tells whether Kafka has a quota of that name, as boolean or Boolean.
     */
    static final class IsQuotaName {
        private IsQuotaName() {
        }

        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.Argument(0) String name,
                @Advice.Return(readOnly = false, typing = Assigner.Typing.DYNAMIC) Object known) {
            if (QuotaHook.isOurs(name)) {
                known = Boolean.TRUE;
            }
        }
    }

    /** The controller's check of a value. Until Kafka 4.3 it accepts NaN and the infinities. */
    static final class ValidateQuota {
        private ValidateQuota() {
        }

        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(@Advice.Argument(1) String key, @Advice.Argument(value = 2, readOnly = false) double value) {
            if (QuotaHook.isOurs(key) && !Double.isFinite(value)) {
                // Every version refuses this value: as not finite, or as below 0.
                value = Double.NEGATIVE_INFINITY;
            }
        }
    }

    /**
     * ClientQuotaMetadataManager.handleUserClientQuotaChange: returns at once for the agent's
     * quota.
     */
    static final class QuotaChange {
        private QuotaChange() {
        }

        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(@Advice.FieldValue("quotaManagers") Object quotaManagers, @Advice.Argument(0) Object entity,
                @Advice.Argument(1) String key, @Advice.Argument(2) Object value) {
            return QuotaHook.interceptChange(quotaManagers, entity, key, value);
        }
    }

    /** QuotaConfigHandler.updateQuotaConfig, which Kafka then runs for its own quotas. */
    static final class ZooKeeperQuotas {
        private ZooKeeperQuotas() {
        }

        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(@Advice.FieldValue("quotaManagers") Object quotaManagers, @Advice.Argument(0) Object user,
                @Advice.Argument(1) Object clientId, @Advice.Argument(2) Object quotas) {
            QuotaHook.changed(quotaManagers, user, clientId, quotas);
        }
    }
}
