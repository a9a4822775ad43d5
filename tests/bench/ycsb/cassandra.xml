<?xml version="1.0" encoding="UTF-8"?>
<!-- The class path of Cassandra's server. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>ashlar.bench</groupId>
  <artifactId>ashlar-bench-cassandra</artifactId>
  <version>1.0.0</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.cassandra</groupId>
      <artifactId>cassandra-all</artifactId>
      <version>5.0.9</version>
    </dependency>
  </dependencies>
  <profiles>
    <!-- Cassandra's distribution includes this provider, which computes the digests of quorum reads in native code. -->
    <profile>
      <id>x86_64</id>
      <activation><os><arch>amd64</arch></os></activation>
      <dependencies>
        <dependency>
          <groupId>software.amazon.cryptools</groupId>
          <artifactId>AmazonCorrettoCryptoProvider</artifactId>
          <version>2.2.0</version>
          <classifier>linux-x86_64</classifier>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
