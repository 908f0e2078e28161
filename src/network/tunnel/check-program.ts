/*
 * The Perl program that checks the tunnel from inside the router. It is sent with the exec, so it works
 * in routers of every release. A request is a line `ID COMMAND ARGUMENT...`, and is answered by a line
 * `ID RESULT` from a process of its own. Waits count rounds, so a stall does not look like loss.
 *
 *   ping BYTES REQUESTS ADDRESS...          `yes` if an echo request of that size is answered, or `no`
 *   age KEY                                 the seconds since that peer's last handshake
 *   send HOST PORT HEX IGNORED ADDRESS...   sends a datagram from WireGuard's port, and pings after it:
 *                                           `udp` if WireGuard data returns from HOST in a datagram that
 *                                           is not IGNORED bytes long, or else the result of the ping
 */
import { WIREGUARD_PORT } from './wireguard-config.ts'

export const CHECK_PROGRAM = String.raw`
use strict;
use Socket qw(:DEFAULT IPPROTO_ICMP IPPROTO_UDP);
use constant { PORT => ${WIREGUARD_PORT}, ROUNDS => 6, ROUND_SECONDS => 0.5 };

sub checksum {
  my $sum = unpack '%32n*', "$_[0]\0";
  $sum = ($sum & 0xffff) + ($sum >> 16) while $sum >> 16;
  return ~$sum & 0xffff || 0xffff;
}

sub read_packet {
  recv($_[0], my $packet, 2000, 0);
  return substr($packet, (ord($packet) & 0x0f) * 4), substr($packet, 12, 4);
}

sub ping {
  my ($bytes, $requests, $addresses, $udp, $ignored) = @_;
  socket(my $icmp, AF_INET, SOCK_RAW, IPPROTO_ICMP) or die;
  my %targets = map { inet_aton($_) => 1 } @$addresses;
  my ($id, $sockets, $result) = ($$ & 0xffff, '', 'no');
  vec($sockets, fileno($_), 1) = 1 for $icmp, $udp // ();
  for my $round (1 .. ROUNDS) {
    my $request = pack 'C x3 n n x' . ($bytes - 28), 8, $id, $round;
    substr($request, 2, 2) = pack 'n', checksum($request);
    if ($round <= $requests && $result eq 'no') { send($icmp, $request, 0, pack_sockaddr_in(0, $_)) for keys %targets }
    for (my $left = ROUND_SECONDS; $left > 0;) {
      (my $found, $left) = select(my $readable = $sockets, undef, undef, $left);
      last if $found < 1;
      if ($udp && vec($readable, fileno($udp), 1)) {
        my ($port, $length, $type) = unpack 'x2 n n x2 V', (read_packet($udp))[0] . "\0" x 12;
        return 'udp' if $port == PORT && $type == 4 && $length - 8 != $ignored;
      }
      next unless vec($readable, fileno($icmp), 1);
      my ($reply, $source) = read_packet($icmp);
      my ($type, $reply_id) = unpack 'C x3 n', $reply . "\0" x 6;
      next unless $type == 0 && $reply_id == $id && $targets{$source};
      return 'yes' unless $udp;
      $result = 'yes';
    }
  }
  return $result;
}

my %commands = (
  ping => sub { ping(shift, shift, \@_) },
  age => sub {
    my %times = map { split } qx(wg show wg0 latest-handshakes);
    return time - ($times{$_[0]} or die);
  },
  send => sub {
    my ($host, $port, $hex, $ignored, @addresses) = @_;
    socket(my $udp, AF_INET, SOCK_RAW, IPPROTO_UDP) or die;
    connect($udp, pack_sockaddr_in(0, inet_aton($host))) or die;
    my $length = 8 + length($hex) / 2;
    my $datagram = pack 'n3 x2 H*', PORT, $port, $length, $hex;
    my $header = pack 'a4 a4 n n', (unpack_sockaddr_in(getsockname $udp))[1], inet_aton($host), IPPROTO_UDP, $length;
    substr($datagram, 6, 2) = pack 'n', checksum($header . $datagram);
    send($udp, $datagram, 0) or die;
    # The peer now answers over UDP, which may be blocked, until the ping turns it back to the fallback.
    select(undef, undef, undef, 0.005);
    return ping(28, ROUNDS - 2, \@addresses, $udp, $ignored);
  },
);

$| = 1;
$SIG{CHLD} = 'IGNORE';
# In case the engine keeps stdin open after the node has died.
alarm 60;
while (my $line = <STDIN>) {
  alarm 60;
  my ($id, $command, @arguments) = split ' ', $line;
  next if fork // 1;
  alarm 60;
  print "$id " . (eval { $commands{$command}->(@arguments) } // 'error') . "\n";
  exit;
}`
