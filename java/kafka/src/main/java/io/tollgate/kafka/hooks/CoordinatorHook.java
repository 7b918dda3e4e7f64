package io.tollgate.kafka.hooks;

import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.returns;
import static net.bytebuddy.matcher.ElementMatchers.takesArgument;

import io.tollgate.kafka.broker.IdSelfTest;
import io.tollgate.kafka.broker.KafkaIdForm;
import io.tollgate.kafka.broker.KafkaIdList;
import io.tollgate.kafka.broker.KafkaStateManager;
import java.util.List;
import java.util.Set;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.implementation.bytecode.assign.Assigner;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;
import net.bytebuddy.matcher.ElementMatcher;

/**
 * Gives a transaction coordinator maps that can pack transactional IDs. This hook also extends the
 * two iterations that must include packed IDs: expiry and ListTransactions.
 */
final class CoordinatorHook implements Hook {
    private static final String POOL = "kafka.utils.Pool";
    private static final List<String> MAPS = List.of("kafka/utils/Pool", "java/util/concurrent/ConcurrentHashMap");
    private static final String LOAD = "loadTransactionMetadata";
    private static final String EXPIRE = "removeExpiredTransactionalIds";

    /**
     * The methods of {@code TransactionStateManager} that may access the transactional IDs of a
     * loaded partition. Any other method might iterate over the map, and miss the packed IDs.
     */
    private static final Set<String> KNOWN_USERS = Set.of(
            "timedOutTransactions",
            EXPIRE,
            "writeTombstonesForExpiredTransactionalIds",
            KafkaIdList.METHOD,
            "getAndMaybeAddTransactionState");

    @Override
    public List<String> owners() {
        return List.of("kafka.coordinator.transaction.TransactionStateManager");
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile manager) throws Unsupported {
        // Check that Kafka's class loader finds IdCallbacks. The call that NewMap inserts is not
        // advice, so nothing would suppress a NoClassDefFoundError.
        manager.other(IdCallbacks.class.getName());
        for (String field : List.of(
                "transactionMetadataCache",
                "loadingPartitions",
                "stateLock",
                "shuttingDown",
                "config",
                "time",
                "scheduler")) {
            manager.sourceField(field);
        }
        List<KafkaClassFile.Call> calls = manager.calls();
        requireOneNewMap(manager, calls);
        for (KafkaClassFile.Call call : calls) {
            boolean isKnown =
                    !call.method().equals("metadataPerTransactionalId") || KNOWN_USERS.contains(call.caller());
            require(isKnown, manager.name() + "." + call.caller() + " uses the IDs in an unknown way");
        }
        ElementMatcher<MethodDescription> list = named(KafkaIdList.METHOD)
                .and(takesArgument(1, named("scala.collection.immutable.Set")))
                .and(returns(named("org.apache.kafka.common.message.ListTransactionsResponseData")));
        boolean hasList = manager.methods(list).size() == 1
                && manager.methods(named(KafkaIdList.METHOD)).size() == 1;
        require(hasList, manager.name() + "." + KafkaIdList.METHOD + " has changed");
        return List.of(
                new AsmVisitorWrapper.ForDeclaredMethods()
                        .method(named(LOAD), (type, method, code, context, pool, writes, reads) -> new NewMap(code)),
                FaultHandler.around(ExpireAdvice.class).on(manager.method(EXPIRE, "()V")),
                FaultHandler.around(ListAdvice.class).on(list));
    }

    private static void requireOneNewMap(KafkaClassFile manager, List<KafkaClassFile.Call> calls) throws Unsupported {
        List<String> created = calls.stream()
                .filter(call -> call.caller().equals(LOAD) && isNewMap(call.owner(), call.method()))
                .map(KafkaClassFile.Call::owner)
                .toList();
        require(created.size() == 1, manager.name() + "." + LOAD + " does not create one known map");
        if (created.get(0).equals(MAPS.get(0))) {
            manager.other(POOL).sourceField(KafkaStateManager.POOL_FIELD);
        }
    }

    private static boolean isNewMap(String owner, String method) {
        return method.equals("<init>") && MAPS.contains(owner);
    }

    private static void require(boolean holds, String otherwise) throws Unsupported {
        if (!holds) {
            throw new Unsupported(otherwise);
        }
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile manager) {
        return List.of(KafkaIdForm.class, KafkaIdList.class, KafkaStateManager.class);
    }

    @Override
    public String difference() {
        return IdSelfTest.here().difference();
    }

    /** Turns {@code new Map()} into {@code (Map) IdCallbacks.created(new Map(), this)}. */
    private static final class NewMap extends MethodVisitor {
        NewMap(MethodVisitor code) {
            super(Opcodes.ASM9, code);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
            if (isNewMap(owner, name)) {
                // The constructor call has just popped a copy of the map's reference, so pushing
                // "this" does not exceed the method's maximum stack size.
                super.visitVarInsn(Opcodes.ALOAD, 0);
                super.visitMethodInsn(
                        Opcodes.INVOKESTATIC,
                        Type.getInternalName(IdCallbacks.class),
                        "created",
                        "(Ljava/lang/Object;Ljava/lang/Object;)Ljava/lang/Object;",
                        false);
                super.visitTypeInsn(Opcodes.CHECKCAST, owner);
            }
        }
    }

    private static final class ExpireAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.This Object manager) throws ReflectiveOperationException {
            IdCallbacks.hasExpired(manager);
        }
    }

    private static final class ListAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static Object enter(@Advice.This Object manager, @Advice.AllArguments Object[] filters) {
            return ResponseCallbacks.list(manager, filters);
        }

        @Advice.OnMethodExit
        static void exit(
                @Advice.Enter Object ours,
                @Advice.Return(readOnly = false, typing = Assigner.Typing.DYNAMIC) Object response) {
            if (ours != null) {
                response = ours;
            }
        }
    }
}
