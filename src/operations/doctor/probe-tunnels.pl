# Like the router's script `ping`, but for all peers and with large packets. It is sent with the exec, because
# a router keeps its scripts across upgrades. Node.js has no raw sockets.
#
# Without a Compose network no address is routed to a peer, so nothing can be pinged, and no traffic can be
# disturbed. Then a new entry for the peer makes WireGuard shake hands with it.
use strict;
use Socket qw(:DEFAULT IPPROTO_ICMP IPPROTO_IP);
my ($IP_MTU_DISCOVER, $DONT_FRAGMENT, $LOCK_EX, $SMALL, $LARGE) = (10, 2, 2, 64, shift);
$0 = 'serfnode doctor';

sub show { map { /^(\S+)\t(.*)/ } qx(wg show wg0 $_[0] 2>/dev/null) }
sub set_peer { system(qw(wg set wg0 peer), @_) }

sub shake_hands {
  my %ranges = @_;
  my %endpoints = show('endpoints');
  my %keepalives = show('persistent-keepalive');
  my @idle = grep { $ranges{$_} eq '(none)' && $endpoints{$_} ne '(none)' } keys %ranges;
  my @waiting = @idle;
  # Handshakes that cross cancel each other, so the waits differ between hosts.
  for my $polls (3, 8, 14) {
    for my $key (@waiting) {
      set_peer($key, 'remove');
      set_peer($key, endpoint => $endpoints{$key}, 'persistent-keepalive' => 25);
    }
    for (0 .. $polls + rand 5) {
      last unless @waiting;
      select(undef, undef, undef, 0.1);
      my %times = show('latest-handshakes');
      @waiting = grep { !$times{$_} } @waiting;
    }
  }
  set_peer($_, 'persistent-keepalive' => $keepalives{$_}) for @idle;
  my %silent = map { $_ => 1 } @waiting;
  return map { $_ => !$silent{$_} } @idle;
}

sub echo_request {
  my ($id, $round, $size) = @_;
  my $checksum = ~((8 << 8) + $id + $round) & 0xffff;
  return pack('C C n n n', 8, 0, $checksum, $id, $round) . "\0" x ($size - 28);
}

# Small pings find the addresses that answer, among them the router's own. Those get the large ones.
sub ping {
  my ($mtu, %ranges) = @_;
  my (%peer_at, %largest, %answering, %rounds);
  for my $key (keys %ranges) {
    for ($ranges{$key} =~ m{([\d.]+)/32\b}g) {
      ($peer_at{inet_aton($_)}, $largest{$key}, $rounds{$key}) = ($key, 0, 14);
    }
  }
  socket(my $icmp, AF_INET, SOCK_RAW, IPPROTO_ICMP) or die "cannot ping: $!\n";
  setsockopt($icmp, IPPROTO_IP, $IP_MTU_DISCOVER, $DONT_FRAGMENT);
  vec(my $sockets, fileno($icmp), 1) = 1;
  my $id = $$ & 0x7fff;
  for (my $round = 1; ; $round++) {
    my %open = map { $_ => 1 } grep { $largest{$_} < $LARGE && $rounds{$_}-- > 0 } keys %largest;
    return %largest unless %open;
    for my $address (grep { $open{$peer_at{$_}} } keys %peer_at) {
      my $best = $largest{$peer_at{$address}};
      my @sizes = !$best ? $SMALL : $answering{$address} ? grep { $_ > $best } $mtu, $LARGE : ();
      send($icmp, echo_request($id, $round, $_), 0, pack_sockaddr_in(0, $address)) for @sizes;
    }
    for (my $left = 0.25; $left > 0; ) {
      (my $found, $left) = select(my $readable = $sockets, undef, undef, $left);
      last if $found < 1;
      recv($icmp, my $packet, 2 * $LARGE, 0);
      my $source = substr($packet, 12, 4);
      my ($type, $reply_id) = unpack('C x3 n', substr($packet, (ord($packet) & 0x0f) * 4));
      my $key = $peer_at{$source};
      next unless $key && $type == 0 && $reply_id == $id;
      $answering{$source} = 1;
      $rounds{$key} = 10 unless $largest{$key};
      $largest{$key} = length $packet if length $packet > $largest{$key};
    }
  }
}

# The script "tunnel" holds this lock while it changes the peers. A router without any has no lock.
open(my $lock, '<', '/run/tunnel/lock');
alarm 20;
flock($lock, $LOCK_EX);
alarm 0;
my %ranges = show('allowed-ips');
my %has_shaken = shake_hands(%ranges);
my %endpoints = show('endpoints');
close($lock);
my $mtu = 0 + qx(cat /run/tunnel/mtu 2>/dev/null);
my %largest = ping($mtu, %ranges);
my @peers = map {
  sprintf '{"publicKey":"%s","endpoint":"%s","isAnswering":%s%s}', $_, $endpoints{$_},
    $has_shaken{$_} || $largest{$_} ? 'true' : 'false',
    exists $largest{$_} ? qq(,"largestPing":$largest{$_}) : ''
} keys %endpoints;
printf '{"mtu":%d,"peers":[%s]}', $mtu, join(',', @peers);
