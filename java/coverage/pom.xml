<?xml version="1.0" encoding="UTF-8"?>
<!-- The jars of scripts/coverage-java. This is no module, so no other build fetches them. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.tollgate</groupId>
    <artifactId>tollgate-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>tollgate-coverage</artifactId>
  <packaging>pom</packaging>

  <properties>
    <jacoco.version>0.8.16</jacoco.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.jacoco</groupId>
      <artifactId>org.jacoco.agent</artifactId>
      <version>${jacoco.version}</version>
      <classifier>runtime</classifier>
    </dependency>
    <dependency>
      <groupId>org.jacoco</groupId>
      <artifactId>org.jacoco.report</artifactId>
      <version>${jacoco.version}</version>
    </dependency>
  </dependencies>
</project>
