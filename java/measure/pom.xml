<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.tollgate</groupId>
    <artifactId>tollgate-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>tollgate-measure</artifactId>
  <name>Measurements on real brokers</name>
  <description>Measures what pages under docs/ say of client libraries and costs, and writes it there.</description>

  <dependencies>
    <dependency>
      <groupId>io.tollgate</groupId>
      <artifactId>tollgate-it</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- For HookTimer and ProbeAgent. -->
    <dependency>
      <groupId>net.bytebuddy</groupId>
      <artifactId>byte-buddy</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Each takes minutes, so it runs only if -Dit.test names it, as `make test-cost` does. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <forkedProcessTimeoutInSeconds>14400</forkedProcessTimeoutInSeconds>
          <argLine>-Xmx512m</argLine>
          <systemPropertyVariables>
            <junit.jupiter.execution.timeout.default>50 m</junit.jupiter.execution.timeout.default>
            <!-- A call of LogProbe may take a minute. -->
            <sun.rmi.transport.tcp.responseTimeout>300000</sun.rmi.transport.tcp.responseTimeout>
          </systemPropertyVariables>
          <!-- They print their progress. -->
          <redirectTestOutputToFile>false</redirectTestOutputToFile>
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
</project>
