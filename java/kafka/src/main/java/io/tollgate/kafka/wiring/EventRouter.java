package io.tollgate.kafka.wiring;

import io.tollgate.kafka.admit.heap.Refuser;
import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.explain.Explainer;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.Keeper;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.DiskTrouble;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.LostFile;
import io.tollgate.kafka.keep.state.TrackedLog;
import java.io.IOException;
import java.nio.file.Path;

/** Hands each event of the {@link Keeper} to the parts that admit clients or tell the operator. */
final class EventRouter implements KeepListener {
    private final Jvm jvm;
    private final OldProducers oldProducers;
    private final Refuser refuser;
    private final Explainer explainer;

    EventRouter(Jvm jvm, OldProducers oldProducers, Refuser refuser, Explainer explainer) {
        this.jvm = jvm;
        this.oldProducers = oldProducers;
        this.refuser = refuser;
        this.explainer = explainer;
    }

    @Override
    public boolean wantsEntries() {
        return oldProducers.isOn();
    }

    @Override
    public void logOpened(TrackedLog log) {
        oldProducers.opened(log);
    }

    @Override
    public void logSettled(TrackedLog log) {
        explainer.heapLog().loaded(log);
    }

    @Override
    public void logReloaded(TrackedLog log) {
        oldProducers.loaded(log);
    }

    @Override
    public void logClosed(TrackedLog log) {
        oldProducers.closed(log);
    }

    @Override
    public void entryAdded(TrackedLog log, long producerId) {
        oldProducers.added(log, producerId);
        refuser.chargeEntry(log, producerId);
    }

    @Override
    public void entryExpiredInLoad(TrackedLog log, long producerId) {
        // The producer's next write must not be refused as that of a new producer.
        oldProducers.record(log, producerId);
    }

    @Override
    public void verificationAdded(TrackedLog log, long producerId) {
        refuser.chargeVerification(log, producerId);
    }

    @Override
    public void counted(Policy policy, long nowMs) {
        explainer.diagnostics().observe(policy, nowMs);
    }

    @Override
    public void sampled(Plan plan, long nowMs) {
        refuser.sweep(plan, nowMs);
        explainer.sampled(nowMs);
    }

    @Override
    public boolean ticked(Policy policy) {
        explainer.tick(policy);
        return oldProducers.catchUp();
    }

    @Override
    public void packed(Policy policy, long usedBytes, long entries) {
        explainer.steps().packed(policy, usedBytes, entries, jvm.nowMs());
    }

    @Override
    public void packedIds(long ids) {
        explainer.steps().packedIds(ids, jvm.nowMs());
    }

    @Override
    public void packedIdsAgainstMode() {
        explainer.heapLog().packedIdsAgainstMode();
    }

    @Override
    public void moved(long entries) {
        explainer.steps().moved(entries, jvm.nowMs());
    }

    @Override
    public void removedSensors(Policy policy, long usedBytes, long sensors) {
        explainer.steps().removedSensors(policy, usedBytes, sensors, jvm.nowMs());
    }

    @Override
    public void shortenedIdList() {
        explainer.heapLog().shortenedIdList();
    }

    @Override
    public void deniedResponse() {
        explainer.heapLog().deniedResponse();
    }

    @Override
    public void heapStaysFull(Policy policy, Jvm.Reading reading) {
        explainer.heapStaysFull(policy, reading);
    }

    @Override
    public void dependenceChecked(boolean depends) {
        explainer.dependenceChecked(depends);
    }

    @Override
    public void dependsWithoutStartCheck() {
        explainer.diskLog().dependsWithoutStartCheck();
    }

    @Override
    public void diskFailed(DiskTrouble trouble, Path where, Exception cause) {
        explainer.diskLog().failed(trouble, where, cause);
    }

    @Override
    public void storeFailed(TrackedLog log, IOException cause) {
        explainer.diskLog().storeFailed(log.state(), cause);
    }

    @Override
    public void rebuilt(LostFile lost, long fromOffset) {
        explainer.diskLog().rebuilt(lost, fromOffset);
    }

    @Override
    public void forgot(LostFile lost, long entries) {
        explainer.diskLog().forgot(lost, entries);
    }
}
