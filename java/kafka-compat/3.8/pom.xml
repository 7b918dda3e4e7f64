<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.tollgate</groupId>
    <artifactId>tollgate-kafka-compat-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>tollgate-kafka-compat-3.8</artifactId>
  <name>Calls that changed with Kafka 3.8</name>

  <properties>
    <kafka.version>3.8.1</kafka.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-kafka-compat</artifactId>
    </dependency>
    <!-- For the calls that did not change since then. -->
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-kafka-compat-3.5</artifactId>
    </dependency>
  </dependencies>
</project>
