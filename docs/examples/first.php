<?php
// Stores a value over TLS and prints what it reads back. The directory client-app has the client's certificate.
//
//   thrift --gen php -out . ashlar.thrift
//   php first.php HOST PORT KEY VALUE
use AshlarThrift\AshlarClient;
use AshlarThrift\GetRequest;
use AshlarThrift\PutRequest;
use AshlarThrift\StoreError;
use Thrift\Exception\TTransportException;
use Thrift\Protocol\TBinaryProtocol;
use Thrift\Transport\TFramedTransport;
use Thrift\Transport\TSocket;

// Debian installs the class Thrift\A\B as /usr/lib/php/A/B.php.
spl_autoload_register(function ($class) {
    $path = str_replace('\\', '/', $class) . '.php';
    require str_starts_with($path, 'Thrift/') ? '/usr/lib/php' . substr($path, 6) : __DIR__ . '/' . $path;
});

[, $host, $port, $key, $value] = $argv;

// Debian's package has no TSSLSocket, so this uses a PHP stream. PHP explains a rejected certificate in a warning.
$context = stream_context_create(['ssl' => [
    'cafile' => 'client-app/authority.crt',
    'local_cert' => 'client-app/client.crt',
    'local_pk' => 'client-app/client.key',
]]);
$stream = stream_socket_client("tls://$host:$port", $code, $why, 2, STREAM_CLIENT_CONNECT, $context);
$socket = new TSocket($host, $port);
$socket->setHandle($stream ?: throw new TTransportException("cannot connect to $host:$port with TLS: $why"));

$store = new AshlarClient(new TBinaryProtocol(new TFramedTransport($socket)));
try {
    $store->replace(new PutRequest(['table' => 'default', 'key' => $key, 'value' => $value]));
    $found = $store->get(new GetRequest(['table' => 'default', 'key' => $key]));
    if ($found->value !== null) {
        echo $found->value, "\n";
    }
} catch (StoreError $failure) {
    echo "rejected: $failure->error_code $failure->detail\n";
}
$socket->close();
