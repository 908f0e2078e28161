# Ends when a TCP packet arrives for the port. A packet socket gets what the firewall is about to drop.
my ($port, $seconds) = @ARGV;
my ($AF_PACKET, $SOCK_DGRAM, $IPV4, $TCP) = (17, 2, unpack("S", pack("n", 0x800)), 6);
socket(my $socket, $AF_PACKET, $SOCK_DGRAM, $IPV4) or exit 1;
$| = 1;
alarm $seconds;
print "watching\n";
while (defined recv($socket, my $packet, 64, 0)) {
  my ($first, $protocol) = unpack("C x8 C", $packet);
  exit if $protocol == $TCP && vec($packet, ($first & 15) * 2 + 1, 16) == $port;
}
