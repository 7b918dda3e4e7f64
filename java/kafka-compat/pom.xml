<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.tollgate</groupId>
    <artifactId>tollgate-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <!--
    The calls into a broker that differ between Kafka's versions. `api` declares them. Each module
    below is named after a Kafka version and implements the calls that changed with it, compiled
    against that version's published jars. A version that changed nothing needs no module.
    Generation in java/kafka lists which implementations a broker gets.

    These are compiled calls, not method handles, for three reasons. The compiler checks them
    against the real classes. The agent reads their byte code to learn what a broker must have
    before it hooks anything. And the JIT inlines them on the path of a known producer.
  -->
  <artifactId>tollgate-kafka-compat-parent</artifactId>
  <packaging>pom</packaging>
  <name>Calls that differ between Kafka versions</name>

  <properties>
    <maven.compiler.release>${broker.java}</maven.compiler.release>
    <!-- The version of Kafka 4.4.0. Older Kafka versions have older releases of Scala 2.13. -->
    <scala.version>2.13.18</scala.version>
  </properties>

  <modules>
    <module>api</module>
    <module>3.5</module>
    <module>3.8</module>
    <module>4.0</module>
    <module>4.1</module>
    <module>4.2</module>
    <module>4.3</module>
    <module>4.4</module>
  </modules>

  <!-- Only the jars that these calls need: with all dependencies Kafka has 45 MB per version. -->
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-server</artifactId>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-server-common</artifactId>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-metadata</artifactId>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-storage</artifactId>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.scala-lang</groupId>
      <artifactId>scala-library</artifactId>
      <version>${scala.version}</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>
