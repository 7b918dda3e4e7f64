package io.tollgate.it;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * For classes that CI runs in its last step: at full {@link Size}, and with their long tests. To
 * save time, it leaves them out of {@code make test-java-rest}.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("full")
public @interface FullSizeInCi {}
