<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.tollgate</groupId>
    <artifactId>tollgate-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>tollgate-it</artifactId>
  <name>Tollgate on real brokers</name>
  <description>A harness that runs Kafka brokers from their published jars, clients for them, and the tests.</description>

  <properties>
    <!-- The broker that the harness runs, copied into target/broker-VERSION. -->
    <broker.version>${kafka.version}</broker.version>
    <!-- Its build, and the name of that build in kafka-versions.txt. -->
    <broker.scala>2.13</broker.scala>
    <broker.name>${broker.version}</broker.name>
    <!-- Also in examples/prometheus and docs/metrics.md. -->
    <jmx-exporter.version>1.0.1</jmx-exporter.version>
    <!-- Limit for all tests of one run. -->
    <it.timeout.s>3600</it.timeout.s>
    <!-- Limit for each test. -->
    <it.test.timeout.s>900</it.test.timeout.s>
    <!-- An expression of JUnit tags. The profile below narrows it. -->
    <it.tags>any() | none()</it.tags>
  </properties>

  <!--
    The compile and runtime scopes hold only Kafka's published jars and their dependencies, because
    that set is copied as the broker's class path. HdrHistogram and Jackson are in it, too, in the
    versions that Kafka depends on. Whatever else the tests need goes to the test scope.
  -->
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <version>${broker.version}</version>
    </dependency>
    <dependency>
      <groupId>org.hdrhistogram</groupId>
      <artifactId>HdrHistogram</artifactId>
      <version>2.2.2</version>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_${broker.scala}</artifactId>
      <version>${broker.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-tools</artifactId>
      <version>${broker.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-slf4j-impl</artifactId>
      <version>${log4j.version}</version>
      <scope>runtime</scope>
    </dependency>

    <!-- The harness has assertions, too. Not `compile`, because brokers need no JUnit. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>provided</scope>
    </dependency>
    <!-- Runs beside the agent in a broker, as examples/prometheus says. -->
    <dependency>
      <groupId>io.prometheus.jmx</groupId>
      <artifactId>jmx_prometheus_javaagent</artifactId>
      <version>${jmx-exporter.version}</version>
      <scope>test</scope>
    </dependency>
    <!-- LivesIT's JVM redirects Kafka's calls to the disk with it. -->
    <dependency>
      <groupId>net.bytebuddy</groupId>
      <artifactId>byte-buddy</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <!-- The part of the harness that runs in a broker's JVM. It comes first, because the rest uses it. -->
          <execution>
            <id>launcher-of-brokers</id>
            <phase>process-resources</phase>
            <goals>
              <goal>compile</goal>
            </goals>
            <configuration>
              <release>${broker.java}</release>
              <compileSourceRoots>
                <compileSourceRoot>${project.basedir}/src/main/java17</compileSourceRoot>
              </compileSourceRoots>
            </configuration>
          </execution>
          <!-- The agents that tests put into a broker. -->
          <execution>
            <id>probes-in-brokers</id>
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
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>broker-jars</id>
            <phase>process-resources</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/broker-${broker.name}</outputDirectory>
            </configuration>
          </execution>
          <!-- A client that does not know error 89, for ConfluentClientIT. -->
          <execution>
            <id>old-client</id>
            <phase>process-test-resources</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <artifact>org.apache.kafka:kafka-clients:2.6.3</artifact>
              <outputDirectory>${project.build.directory}</outputDirectory>
            </configuration>
          </execution>
          <!-- The remote storage of Kafka's own tests, for TieredStorage. -->
          <execution>
            <id>remote-storage</id>
            <phase>process-test-resources</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>org.apache.kafka</groupId>
                  <artifactId>kafka-storage</artifactId>
                  <version>${kafka.version}</version>
                  <classifier>test-fixtures</classifier>
                  <outputDirectory>${project.build.directory}/remote-storage-newest</outputDirectory>
                </artifactItem>
                <artifactItem>
                  <groupId>org.apache.kafka</groupId>
                  <artifactId>kafka-storage</artifactId>
                  <version>3.9.2</version>
                  <classifier>test</classifier>
                  <outputDirectory>${project.build.directory}/remote-storage-3.9</outputDirectory>
                </artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- The oldest Kafka has other dependencies, so it needs a run of Maven of its own. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>oldest-broker-jars</id>
            <phase>pre-integration-test</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <skip>${skipTests}</skip>
              <target>
                <exec executable="${tollgate.root}/scripts/broker-jars" failonerror="true" />
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- *IT run brokers with the agent's jar, which `mvn verify` has and `mvn test` has not. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <forkedProcessTimeoutInSeconds>${it.timeout.s}</forkedProcessTimeoutInSeconds>
          <forkedProcessExitTimeoutInSeconds>60</forkedProcessExitTimeoutInSeconds>
          <groups>${it.tags}</groups>
          <argLine>-Xmx1g -XX:TieredStopAtLevel=1 -XX:+UseSerialGC</argLine>
          <systemPropertyVariables>
            <junit.jupiter.execution.timeout.default>${it.test.timeout.s}</junit.jupiter.execution.timeout.default>
            <tollgate.version>${project.version}</tollgate.version>
            <tollgate.test.commit>${tollgate.commit}</tollgate.test.commit>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Tests of the later levels run only if -Dit.test names them, or -Dit.tags their level. -->
    <profile>
      <id>main-tests</id>
      <activation>
        <property>
          <name>!it.test</name>
        </property>
      </activation>
      <properties>
        <it.tags>!ci &amp; !release</it.tags>
      </properties>
    </profile>
  </profiles>
</project>
