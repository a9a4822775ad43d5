<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>trial</artifactId>
  <version>1.0</version>

  <properties>
    <maven.compiler.source>25</maven.compiler.source>
    <maven.compiler.target>25</maven.compiler.target>
  </properties>

  <repositories>
    <repository>
      <id>release</id>
      <url>${release.url}/maven</url>
    </repository>
  </repositories>

  <dependencies>
    <dependency>
      <groupId>org.ashlar</groupId>
      <artifactId>ashlar-client</artifactId>
      <version>${ashlar.version}</version>
    </dependency>
  </dependencies>
</project>
