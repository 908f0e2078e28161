# `serve` answers TCP and UDP in the background, with the sender's address and the number of bytes.
# `tcp ADDRESS BYTES` and `udp ADDRESS BYTES` print that answer. A datagram is sent only once.
# `capture ADDRESS BYTES` prints the first datagram of that size to port 9000, in hex.
use strict;
use IO::Socket::IP;

my ($mode, $address, $bytes) = @ARGV;
sub describe { ($_[0]->peerhost =~ s/^::ffff://r) . " $_[1]" }

if ($mode eq 'serve') {
  my $tcp = IO::Socket::IP->new(LocalHost => '::', LocalPort => 7, V6Only => 0, Listen => 8) or die $@;
  my $udp = IO::Socket::IP->new(LocalHost => '::', LocalPort => 7, V6Only => 0, Proto => 'udp') or die $@;
  exit if fork;
  if (fork) {
    while (my $client = $tcp->accept) { local $/; print $client describe($client, length <$client>) }
  }
  while (defined $udp->recv(my $datagram, 65536)) { $udp->send(describe($udp, length $datagram)) }
}

alarm 60;
if ($mode eq 'capture') {
  my $udp = IO::Socket::IP->new(LocalHost => $address, LocalPort => 9000, Proto => 'udp') or die $@;
  my $datagram;
  $udp->recv($datagram, 2000) until length $datagram == $bytes;
  print unpack 'H*', $datagram;
  exit;
}

my $socket = IO::Socket::IP->new(PeerHost => $address, PeerPort => 7, Proto => $mode) or die $@;
syswrite($socket, 'x' x $bytes);
$socket->shutdown(1) if $mode eq 'tcp';
sysread($socket, my $answer, 100);
print "$answer\n";
