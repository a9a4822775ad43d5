// Stores a value over TLS and prints what it reads back. The directory client-app has the client's certificate.
//
//   thrift --gen java -out . ashlar.thrift
//   export CLASSPATH=.:/usr/share/java/thrift.jar:/usr/share/java/slf4j-api.jar
//   javac First.java && java First HOST PORT KEY VALUE
import java.nio.ByteBuffer;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.transport.TSSLTransportFactory;
import org.apache.thrift.transport.TSocket;
import org.apache.thrift.transport.layered.TFramedTransport;
import org.ashlar.thrift.*;

class First {
  static TSocket connect(String host, int port) throws Exception {
    var parameters = new TSSLTransportFactory.TSSLTransportParameters();
    parameters.setTrustStore("client-app/client.p12", "ashlar");
    parameters.setKeyStore("client-app/client.p12", "ashlar");
    // The timeout applies only once the socket is connected. Connecting to a dead machine can block for minutes.
    TSocket socket = TSSLTransportFactory.getClientSocket(host, port, 6000, parameters);
    // Thrift does not verify the host name by itself.
    SSLSocket tls = (SSLSocket) socket.getSocket();
    SSLParameters checks = tls.getSSLParameters();
    checks.setEndpointIdentificationAlgorithm("HTTPS");
    tls.setSSLParameters(checks);
    return socket;
  }

  public static void main(String[] arguments) throws Exception {
    try (var transport = new TFramedTransport(connect(arguments[0], Integer.parseInt(arguments[1])))) {
      var store = new Ashlar.Client(new TBinaryProtocol(transport));
      var key = ByteBuffer.wrap(arguments[2].getBytes());
      var put = new PutRequest();
      put.setTable("default").setKey(key).setValue(arguments[3].getBytes());
      store.replace(put);
      var get = new GetRequest();
      get.setTable("default").setKey(key);
      var found = store.get(get);
      if (found.isSetValue()) System.out.println(new String(found.getValue()));
    } catch (StoreError failure) {
      System.out.println("rejected: " + failure.getError_code() + " " + failure.getDetail());
    }
  }
}
