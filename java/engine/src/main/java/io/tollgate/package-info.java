/**
 * Tollgate for the JVM: limits how many new keys each owner may bring, and lets known ones pass.
 *
 * <p>Begin with {@link io.tollgate.KeyLimiter}, which does that in one call, or with {@link
 * io.tollgate.LayeredBloomFilter}, a Bloom filter whose keys expire. Both read the clock and clean
 * up by themselves. The rest of this page is about the limiter's engine, {@link
 * io.tollgate.Tollgate}.
 *
 * <p>Priorities, in this order:
 * <ol>
 *   <li>A call never harms its host: it does not crash, and memory is bounded.
 *   <li>A key that was let through stays known for a window, less at most one layer period.
 *   <li>A call is fast. The Java side allocates nothing, takes no lock, and writes nothing shared.
 *       The engine may allocate when it records a key, and then wait for memory. Some changes, such
 *       as {@code forget}, take longer with each thread that has used an engine. What counts is the
 *       most threads that ever ran at once, even if they have ended.
 * </ol>
 *
 * <p>Vocabulary:
 * <dl>
 *   <dt>principal</dt><dd>the owner of keys, such as a tenant or a user.
 *   {@link io.tollgate.Tollgate#intern} turns its name into a {@link io.tollgate.Principal} for the
 *   other calls.</dd>
 *   <dt>ID</dt><dd>the key: any {@code long}, such as the number of a session.
 *   {@link io.tollgate.Tollgate#keyOf(String)} makes one of a string.</dd>
 *   <dt>window</dt><dd>how long an ID stays known at most after its last use. It is cut into
 *   layers; a layer period is the window divided by the number of layers.</dd>
 *   <dt>quota</dt><dd>new IDs per hour, with a burst from 0 (spaced evenly) to 1 (a window's worth
 *   at once). Without a burst, a quota keeps its rate only with a fine clock: in steps of 4 ms, as
 *   few as 250 IDs may pass per second.</dd>
 *   <dt>key limit</dt><dd>how many IDs a principal may have at a time.</dd>
 *   <dt>decision</dt><dd>the answer of a call, packed into one {@code long}, which
 *   {@link io.tollgate.Decision} reads.</dd>
 * </dl>
 *
 * <p>Four classes can be used without the engine. {@link io.tollgate.WindowedRate} measures how
 * fast events come. {@link io.tollgate.TokenBucket} and {@link io.tollgate.Gcra} decide whether one
 * may pass. {@link io.tollgate.DispatchEstimator} estimates how much to read.
 *
 * <p>The engine has no clock. Each call takes the time in milliseconds, from any origin that stays
 * the same for one object, such as {@code System.nanoTime() / 1_000_000} since the program's start.
 * A negative time throws, and so does one above {@link io.tollgate.Tollgate#MAX_TIME_MS}.
 * {@link io.tollgate.ClockKind} says what becomes of times that are late or wrong, and {@link
 * io.tollgate.TollgateTotals#timeJumps} counts the jumps of the clock.
 *
 * <p>The engine is native code, from this jar or from a given file; see
 * {@link io.tollgate.TollgateConfig}. The library stays mapped (0.8 MB) until the threads that
 * called it have ended. That includes the JVM's own thread that frees the objects which an unloaded
 * application has not closed. So a program that loads this jar in one class loader after another
 * can add a mapping each time. The library finds its classes by their names, so a shaded jar must
 * not relocate this package.
 */
package io.tollgate;
