<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.tollgate</groupId>
    <artifactId>tollgate-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>tollgate-engine</artifactId>
  <name>Tollgate engine</name>
  <description>The admission engine behind JNI, with its native library inside the jar.</description>

  <properties>
    <!-- The jar is inside the agent. tests/platforms also runs its tests on that Java. -->
    <maven.compiler.release>${broker.java}</maven.compiler.release>
  </properties>

  <dependencies>
    <!-- Only for io.tollgate.kip936. Whoever uses that package has kafka-clients already. -->
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <scope>provided</scope>
    </dependency>
    <!-- Reads tests/vectors/*.json. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Flink's and Spark's serializer for classes that they do not know. CopyTest copies with it. -->
    <dependency>
      <groupId>com.esotericsoftware</groupId>
      <artifactId>kryo</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- The broker's quotas. Tests compare the rates with them. -->
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-server</artifactId>
      <scope>test</scope>
      <exclusions>
        <!-- The rest of a broker. -->
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-server-common</artifactId>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <filtering>true</filtering>
      </resource>
      <!-- The licences of Tollgate and of the crates in the native library. -->
      <resource>
        <directory>${tollgate.root}</directory>
        <targetPath>META-INF/tollgate</targetPath>
        <includes>
          <include>LICENSE</include>
          <include>THIRD-PARTY.txt</include>
        </includes>
      </resource>
    </resources>
    <plugins>
      <!-- The tests use the class path, as do the JVMs that they start. PackagingTest tries
           the module. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-testCompile</id>
            <configuration>
              <useModulePath>false</useModulePath>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <useModulePath>false</useModulePath>
        </configuration>
      </plugin>
      <!-- Lets cargo build the library, and adds it where the loader looks for it. This
           runs after `compile`, so that code can be compiled without the library. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>pack-native-library</id>
            <phase>process-classes</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property environment="env" />
                <property name="env.CARGO" value="cargo" />
                <exec executable="${env.CARGO}" dir="${tollgate.root}" failonerror="true">
                  <arg line="rustc --quiet --locked --release -p tollgate --lib --crate-type cdylib --features jni --target-dir target/jni" />
                </exec>
                <java classname="io.tollgate.NativePlatform" classpath="${project.build.outputDirectory}" fork="true"
                      failonerror="true" outputproperty="native.resource" errorproperty="native.errors" />
                <basename property="native.file" file="${native.resource}" />
                <!-- An unchanged library must stay untouched. Otherwise Maven would build the jar
                     again, and compile each module that depends on it. -->
                <delete>
                  <fileset dir="${project.build.outputDirectory}" includes="io/tollgate/native/**"
                           excludes="${native.resource}" />
                </delete>
                <copy todir="${project.build.outputDirectory}" overwrite="true">
                  <fileset dir="${tollgate.cargo.dir}" includes="${native.file}">
                    <different targetdir="${project.build.outputDirectory}">
                      <mergemapper to="${native.resource}" />
                    </different>
                  </fileset>
                  <mergemapper to="${native.resource}" />
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- A release has a library for each system and CPU, from packaging/build-native. -->
    <profile>
      <id>release</id>
      <build>
        <resources>
          <resource>
            <directory>${tollgate.root}/target/native/jar</directory>
            <targetPath>io/tollgate/native</targetPath>
          </resource>
        </resources>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <id>pack-native-library</id>
                <phase>none</phase>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
