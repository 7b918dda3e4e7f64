<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.tollgate</groupId>
    <artifactId>tollgate-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>tollgate-kafka-agent</artifactId>
  <name>Tollgate agent for Kafka brokers</name>
  <description>Guards an unmodified Kafka broker against floods of producer IDs; one jar for -javaagent.</description>

  <properties>
    <maven.compiler.release>${broker.java}</maven.compiler.release>
    <maven.compiler.testRelease>25</maven.compiler.testRelease>
    <!-- The parent turns off the C2 compiler. These options leave it on, because the simulated
         floods run long enough to gain from C2. They also limit inlining, to compile faster. -->
    <unit.jvm>-XX:FreqInlineSize=50 -XX:InlineSmallCode=500</unit.jvm>
  </properties>

  <dependencies>
    <!-- These are inside the agent's jar, and ByteBuddy has another name there. -->
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-kafka-compat</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-kafka-compat-3.5</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-kafka-compat-3.8</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-kafka-compat-4.0</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-kafka-compat-4.1</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-kafka-compat-4.2</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-kafka-compat-4.3</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-kafka-compat-4.4</artifactId>
    </dependency>
    <dependency>
      <groupId>net.bytebuddy</groupId>
      <artifactId>byte-buddy</artifactId>
    </dependency>

    <!-- The broker has these on its class path. -->
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
      <scope>provided</scope>
    </dependency>

    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- The agent's first class runs on old JVMs, too, and says there why the rest does not. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>launcher</id>
            <goals>
              <goal>compile</goal>
            </goals>
            <configuration>
              <release>8</release>
              <compileSourceRoots>
                <compileSourceRoot>${project.basedir}/src/main/java8</compileSourceRoot>
              </compileSourceRoots>
              <compilerArgs>
                <!-- New JDKs warn about Java 8. -->
                <arg>-Xlint:all,-options,-classfile,-path</arg>
              </compilerArgs>
            </configuration>
          </execution>
          <!-- LivesIT and KnownRequestIT run these classes on each broker's Java. The other tests use them, too. -->
          <execution>
            <id>tests-on-brokers-java</id>
            <phase>process-test-resources</phase>
            <goals>
              <goal>testCompile</goal>
            </goals>
            <configuration>
              <testRelease>${broker.java}</testRelease>
              <compileSourceRoots>
                <compileSourceRoot>${project.basedir}/src/test/java17</compileSourceRoot>
              </compileSourceRoots>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- This jar lacks the engine and ByteBuddy, so it must not lie beside the agent's jar. -->
          <outputDirectory>${project.build.directory}/unshaded</outputDirectory>
          <archive>
            <manifestEntries>
              <Premain-Class>io.tollgate.kafka.Launcher</Premain-Class>
              <Main-Class>io.tollgate.kafka.Launcher</Main-Class>
              <!-- To hook classes that another agent has loaded, and to hear when a tool changes them. -->
              <Can-Retransform-Classes>true</Can-Retransform-Classes>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <!-- Without a version, because start scripts contain the name. -->
              <outputFile>${project.build.directory}/tollgate-kafka-agent.jar</outputFile>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <relocations>
                <!-- The broker's class path may have another ByteBuddy. -->
                <relocation>
                  <pattern>net.bytebuddy</pattern>
                  <shadedPattern>io.tollgate.kafka.shaded.bytebuddy</shadedPattern>
                </relocation>
              </relocations>
              <!-- META-INF/maven stays, because scanners recognise the components by it. -->
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/versions/**</exclude>
                  </excludes>
                </filter>
              </filters>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Brokers run on Linux, so the released agent leaves out the engine's other libraries. -->
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-shade-plugin</artifactId>
            <executions>
              <execution>
                <id>default</id>
                <configuration>
                  <filters combine.children="append">
                    <filter>
                      <artifact>io.tollgate:tollgate-engine</artifact>
                      <excludes>
                        <exclude>io/tollgate/native/macos-*/**</exclude>
                        <exclude>io/tollgate/native/windows-*/**</exclude>
                        <exclude>io/tollgate/native/THIRD-PARTY-macos-windows.txt</exclude>
                      </excludes>
                    </filter>
                  </filters>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Mutation tests with PIT. Choose them with -DtargetClasses and -DtargetTests. A class's name
         needs a trailing * to include its nested classes. The report is in target/pit-reports.
         A mutant of Guard can leave an MBean behind, and later mutants then only seem to be killed.
         -DmutationUnitSize=1 prevents that, because it gives each mutant its own JVM. -->
    <profile>
      <id>mutants</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <version>1.30.2</version>
            <dependencies>
              <dependency>
                <groupId>org.pitest</groupId>
                <artifactId>pitest-junit5-plugin</artifactId>
                <version>1.2.3</version>
              </dependency>
            </dependencies>
            <configuration>
              <!-- PIT starts many short JVMs, which gain nothing from the C2 compiler. -->
              <parseSurefireArgLine>false</parseSurefireArgLine>
              <jvmArgs>
                <jvmArg>-XX:+UseSerialGC</jvmArg>
                <jvmArg>-XX:TieredStopAtLevel=1</jvmArg>
                <jvmArg>-Xmx1g</jvmArg>
              </jvmArgs>
              <!-- A timeout counts as a kill, so a busy machine must not cause one. -->
              <timeoutConstant>15000</timeoutConstant>
              <timeoutFactor>3</timeoutFactor>
              <outputFormats>HTML,XML</outputFormats>
            </configuration>
            <executions>
              <execution>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>mutationCoverage</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
