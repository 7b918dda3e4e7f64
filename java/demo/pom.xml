<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.tollgate</groupId>
    <artifactId>tollgate-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>tollgate-demo</artifactId>
  <name>Tollgate's demo</name>
  <description>A stock broker and a guarded one under the same flood, one after the other; scripts/demo runs it.</description>

  <dependencies>
    <!-- The harness, and the published jars of Kafka that it brings. -->
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-it</artifactId>
    </dependency>

    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
