# Checks the tunnel from inside the router. It is sent with the exec, so it works
# in routers of every version. A request is a line `ID COMMAND ARGUMENT...`, and is answered by a line
# `ID RESULT`, in any order. Waits count rounds, so a stall does not look like loss. Every idle host
# runs it, so it starts no process for a ping, and loads no module: `Socket` would take over 1 MB.
# Its argument is WireGuard's port.
#
#   ping BYTES REQUESTS ADDRESS...          `yes` if an echo request of that size is answered, or `no`
#   age KEY                                 the seconds since that peer's last handshake
#   send HOST PORT HEX IGNORED ADDRESS...   sends a datagram from WireGuard's port, and pings after it:
#                                           `udp` if WireGuard data returns from HOST in a datagram that
#                                           is not IGNORED bytes long, or else the result of the ping
use strict;
my ($AF_INET, $SOCK_RAW, $ICMP, $UDP) = (2, 3, 1, 17);
my ($PORT, $ROUNDS, $ROUND_SECONDS) = (shift, 6, 0.5);
my ($input, $is_reading, @pings) = ('', 1);

sub answer { syswrite STDOUT, "$_[0] $_[1]\n" }
sub parse_ip { $_[0] =~ /^\d+(\.\d+){3}$/ ? pack('C4', split /\./, $_[0]) : die }
sub socket_address { pack 'S x2 a4 x8', $AF_INET, $_[0] }

sub checksum {
  my $sum = unpack '%32n*', "$_[0]\0";
  $sum = ($sum & 0xffff) + ($sum >> 16) while $sum >> 16;
  return ~$sum & 0xffff || 0xffff;
}

sub read_packet {
  recv($_[0], my $packet, 2000, 0);
  return substr($packet, (ord($packet) & 0x0f) * 4), substr($packet, 12, 4);
}

sub start_ping {
  my ($id, $bytes, $requests, $addresses, %trial) = @_;
  socket(my $icmp, $AF_INET, $SOCK_RAW, $ICMP) or die;
  push @pings, {
    id => $id, echo_id => int rand 0x10000, bytes => $bytes, requests => $requests, icmp => $icmp,
    targets => { map { parse_ip($_) => 1 } @$addresses }, result => 'no', round => 0, left => 0, %trial,
  };
}

sub finish {
  my ($ping, $result) = @_;
  answer($ping->{id}, $result);
  @pings = grep { $_ != $ping } @pings;
}

sub begin_round {
  my ($ping) = @_;
  return finish($ping, $ping->{result}) if ++$ping->{round} > $ROUNDS;
  $ping->{left} = $ROUND_SECONDS;
  return if $ping->{round} > $ping->{requests} || $ping->{result} ne 'no';
  my $request = pack 'C x3 n n a' . ($ping->{bytes} - 28), 8, $ping->{echo_id}, $ping->{round}, '';
  substr($request, 2, 2) = pack 'n', checksum($request);
  send($ping->{icmp}, $request, 0, socket_address($_)) for keys %{ $ping->{targets} };
}

sub receive {
  my ($ping, $readable) = @_;
  if ($ping->{udp} && vec($readable, fileno $ping->{udp}, 1)) {
    my ($port, $length, $type) = unpack 'x2 n n x2 V', (read_packet($ping->{udp}))[0] . "\0" x 12;
    return finish($ping, 'udp') if $port == $PORT && $type == 4 && $length - 8 != $ping->{ignored};
  }
  return unless vec($readable, fileno $ping->{icmp}, 1);
  my ($reply, $source) = read_packet($ping->{icmp});
  my ($type, $echo_id) = unpack 'C x3 n', $reply . "\0" x 6;
  return unless $type == 0 && $echo_id == $ping->{echo_id} && $ping->{targets}{$source};
  $ping->{result} = 'yes';
  finish($ping, 'yes') unless $ping->{udp};
}

my %commands = (
  ping => sub { start_ping(shift, shift, shift, \@_) },
  age => sub {
    my ($id, $key) = @_;
    # In a process of its own, since wireguard-go may hang.
    return if fork // die;
    alarm 60;
    my %times = map { split } qx(wg show wg0 latest-handshakes);
    answer($id, $times{$key} ? time - $times{$key} : 'error');
    exit;
  },
  send => sub {
    my ($id, $host, $port, $hex, $ignored, @addresses) = @_;
    socket(my $udp, $AF_INET, $SOCK_RAW, $UDP) or die;
    connect($udp, socket_address(parse_ip($host))) or die;
    my $length = 8 + length($hex) / 2;
    my $datagram = pack 'n3 x2 H*', $PORT, $port, $length, $hex;
    my $header = pack 'a4 a4 n n', substr(getsockname($udp), 4, 4), parse_ip($host), $UDP, $length;
    substr($datagram, 6, 2) = pack 'n', checksum($header . $datagram);
    send($udp, $datagram, 0) or die;
    # The peer now answers over UDP, which may be blocked, until the ping turns it back to the fallback.
    select(undef, undef, undef, 0.005);
    start_ping($id, 28, $ROUNDS - 2, \@addresses, udp => $udp, ignored => $ignored);
  },
);

sub read_requests {
  $is_reading = sysread STDIN, $input, 65_536, length $input;
  alarm 60;
  while ($input =~ s/^(.*)\n//) {
    my ($id, $command, @arguments) = split ' ', $1;
    eval { $commands{$command}->($id, @arguments); 1 } or answer($id, 'error');
    begin_rounds();
  }
}

sub begin_rounds { begin_round($_) for my @due = grep { $_->{left} <= 0 } @pings }

$SIG{CHLD} = 'IGNORE';
# In case the engine keeps stdin open after the node has died.
alarm 60;
while ($is_reading || @pings) {
  my ($readable, @waiting) = ('', @pings);
  vec($readable, 0, 1) = 1 if $is_reading;
  vec($readable, fileno $_, 1) = 1 for map { $_->{icmp}, $_->{udp} // () } @waiting;
  my ($timeout) = sort { $a <=> $b } map { $_->{left} } @waiting;
  my ($found, $left) = select($readable, undef, undef, $timeout);
  next if $found < 0;
  for my $ping (@waiting) {
    $ping->{left} -= $found ? $timeout - $left : $timeout;
    receive($ping, $readable);
  }
  begin_rounds();
  read_requests() if vec($readable, 0, 1);
}
