# Resets TCP connections that pass through the router. It is sent with the exec, so it works in routers
# of every version. README.md explains the method. Lists are separated by commas.
#
#   peer TRANSITS ADDRESSES MODE   pings another host's router. If that is silent, prints `silent COUNT`,
#                                  and with the MODE `reset` resets the connections with ADDRESSES. Otherwise
#                                  resets the ends that earlier runs left there, and prints `answered COUNT`
#   removed ADDRESSES              resets the connections through these virtual addresses to former backends
#
# An end of a connection is `ADDRESS PORT PEER PORT ROLE`, as in the packets that it sends.
use strict;
use Socket qw(:DEFAULT inet_pton inet_ntop pack_sockaddr_in6 IPPROTO_TCP MSG_DONTWAIT);

use constant { AF_NETLINK => 16, NETLINK_NETFILTER => 12, IPPROTO_RAW => 255, SYN => 2, SYN_ACK => 18 };

my $TABLE = "inet resets$$";
# A file for each address, with its ends that were out of reach.
my $OWED = '/run/resets';
# A socket answers at most two probes a second, except with a reset.
my @ROUND_SECONDS = (0.1, 0.1, (0.55) x 5);
my $has_table;

sub family { $_[0] =~ /:/ ? AF_INET6 : AF_INET }
sub parse_ip { inet_pton(family($_[0]), $_[0]) // die "$_[0] is no address\n" }
sub normalize { inet_ntop(family($_[0]), parse_ip($_[0])) }
sub parse_list { map { normalize($_) => 1 } split /,/, $_[0] }
sub address_of { (split ' ', $_[0])[0] }
sub tuple_of { join ' . ', (split ' ', $_[0])[0 .. 3] }
sub pause { select undef, undef, undef, $_[0] }
sub read_file { open(my $file, '<', $_[0]) or return; <$file> }

sub run {
  my @lines = qx(@_);
  die "$_[0] has failed\n" if $?;
  return @lines;
}

sub list_connections {
  my $tuple = qr/src=(\S+) dst=(\S+) sport=(\d+) dport=(\d+)/;
  return grep { $_->{state} !~ /^(TIME_WAIT|CLOSE)$/ } map {
    / ([A-Z_2]+) $tuple .*?$tuple/
      ? { state => $1, called => $3, is_answered => index($_, 'UNREPLIED') < 0,
          client => "$2 $4 $3 $5 client", server => "$6 $8 $7 $9 server" }
      : ()
  } run('conntrack', '-L -p tcp 2>/dev/null');
}

sub attribute { pack 'S S a* x!4', 4 + length $_[1], @_ }

# IPCTNL_MSG_CT_DELETE with CTA_TUPLE_ORIG. `conntrack -D` would read the whole table for each entry.
sub forget_connections {
  socket(my $netlink, AF_NETLINK, SOCK_RAW, NETLINK_NETFILTER) or die "cannot reach conntrack: $!\n";
  for (@_) {
    my ($from, $from_port, $to, $to_port) = split ' ', $_->{client};
    my ($first, $nested) = (family($from) == AF_INET ? 1 : 3, 0x8000);
    my $ips = attribute($first, parse_ip($from)) . attribute($first + 1, parse_ip($to));
    my $ports = attribute(1, chr IPPROTO_TCP) . attribute(2, pack 'n', $from_port) . attribute(3, pack 'n', $to_port);
    my $tuple = attribute($nested | 1, attribute($nested | 1, $ips) . attribute($nested | 2, $ports));
    send($netlink, pack('L S S x8 C x3 a*', 20 + length $tuple, 0x102, 1, family($from), $tuple), 0);
  }
}

sub render_family {
  my ($ip, $type, @ends) = @_;
  return '' unless @ends;
  my $key = "type $type . inet_service . $type . inet_service";
  my $tuple = "$ip saddr . tcp sport . $ip daddr . tcp dport";
  my ($size, $elements) = (@ends + 1, join ', ', map { tuple_of($_) } @ends);
  # Mark 99 has a route, from the script `tunnel`, so even a packet for an absent network gets its reset.
  return "set open_$ip { $key; timeout 30s; elements = { $elements }; }
    set closed_$ip { $key; flags dynamic; size $size; }
    chain take_$ip {
      type filter hook prerouting priority raw + 1
      $tuple \@closed_$ip accept
      $tuple \@open_$ip tcp flags & (syn | rst) != 0 add \@closed_$ip { $tuple }
      $tuple \@open_$ip tcp flags & (syn | ack) != syn notrack meta mark set 99
    }
    chain send_$ip {
      type filter hook output priority raw
      $ip daddr . tcp dport . $ip saddr . tcp sport \@open_$ip notrack
    }\n";
}

# From now on the router answers each packet of these ends with a reset.
sub intercept {
  my $reject = 'meta mark 99 ct state untracked reject with tcp reset';
  open(my $nft, '|-', qw(nft -f -)) or die "nft: $!\n";
  print $nft "table $TABLE {\n",
    render_family('ip', 'ipv4_addr', grep { !/:/ } @_), render_family('ip6', 'ipv6_addr', grep { /:/ } @_),
    map({ "chain $_ { type filter hook $_ priority filter - 1; $reject; }\n" } qw(input forward)), "}\n";
  $has_table = close($nft) or die "cannot load the rules that reset connections\n";
}

sub stop_intercepting {
  system "nft delete table $TABLE" if $has_table;
  $has_table = 0;
}

sub checksum {
  my $sum = unpack '%32n*', $_[0];
  $sum = ($sum & 0xffff) + ($sum >> 16) while $sum >> 16;
  return ~$sum & 0xffff;
}

# Repeats the peer's part of the handshake, which an open socket answers with an ACK (RFC 5961, section 4).
sub send_probe {
  my ($to, $to_port, $from, $from_port, $role) = split ' ', $_[0];
  my ($source, $destination) = (parse_ip($from), parse_ip($to));
  my $segment = pack 'n n x8 C C n x4', $from_port, $to_port, 5 << 4, $role eq 'server' ? SYN : SYN_ACK, 1024;
  substr($segment, 16, 2) = pack 'n', checksum($source . $destination . pack('n n', IPPROTO_TCP, 20) . $segment);
  my ($header, $address) = family($to) == AF_INET
    ? (pack('C x7 C C x2', 0x45, 64, IPPROTO_TCP), pack_sockaddr_in(0, $destination))
    : (pack('C x3 n C C', 0x60, 20, IPPROTO_TCP, 64), pack_sockaddr_in6(0, $destination));
  # One for each address, because packets that wait for a dead container fill their socket.
  our %sockets;
  $sockets{$to} or socket($sockets{$to}, family($to), SOCK_RAW, IPPROTO_RAW) or die "cannot send probes: $!\n";
  send($sockets{$to}, $header . $source . $destination . $segment, MSG_DONTWAIT, $address);
}

# Probes the ends until each answers as a closed socket does. Returns those that do not.
sub close_ends {
  my @open = @_;
  for my $seconds (@ROUND_SECONDS) {
    last unless @open;
    for (0 .. $#open) {
      send_probe($open[$_]);
      pause(0.002) if $_ % 100 == 99;
    }
    pause($seconds);
    my $sets = join('', run('nft', "list table $TABLE")) =~ s/set open_.*?}//gsr;
    my %closed = map { $_ => 1 } $sets =~ /([\da-f.:]+ \. \d+ \. [\da-f.:]+ \. \d+)/g;
    @open = grep { !$closed{ tuple_of($_) } } @open;
  }
  stop_intercepting();
  return @open;
}

# `$lost` has the addresses that are not worth a probe.
sub reset_connections {
  my ($lost, @connections) = @_;
  return unless @connections;
  my @ends = map { @$_{qw(client server)} } @connections;
  intercept(@ends);
  forget_connections(@connections);
  owe(grep { $lost->{ address_of($_) } } @ends);
  owe(close_ends(grep { !$lost->{ address_of($_) } } @ends));
}

sub owe {
  mkdir $OWED;
  unlink grep { -M > 7 } <$OWED/*>;
  for (@_) {
    open(my $file, '>>', "$OWED/" . address_of($_)) or die "$OWED: $!\n";
    print $file "$_\n";
  }
}

# A host that was frozen, or had no node, has not noticed the outage, and its ends are still open.
sub reset_owed_ends {
  my @files = grep { -e } map { "$OWED/$_" } @_;
  return 0 unless @files;
  my %in_use = map { tuple_of($_) => 1 } map { @$_{qw(client server)} } grep { $_->{is_answered} } list_connections();
  my @ends = grep { !$in_use{ tuple_of($_) }++ } map { read_file($_) } @files;
  intercept(@ends) if @ends;
  close_ends(@ends);
  unlink @files;
  return scalar @ends;
}

sub check_peer {
  my %transits = parse_list($_[0]);
  my %addresses = parse_list($_[1]);
  # Before the ping, during which an address may pass to a new container on another host.
  my @connections = grep {
    $_->{state} ne 'SYN_SENT' && ($addresses{ address_of($_->{client}) } || $addresses{ address_of($_->{server}) })
  } $_[2] eq 'reset' ? list_connections() : ();
  return print 'answered ', reset_owed_ends(keys %addresses), "\n" if run('/usr/lib/serfnode/router/ping', keys %transits);
  reset_connections(\%addresses, @connections);
  print 'silent ', scalar @connections, "\n";
}

sub reset_removed {
  my %addresses = parse_list($_[0]);
  for my $is_last (0, 1) {
    my @connections = grep { $addresses{ $_->{called} } } list_connections();
    # After the listing, so that this file has each new backend that already has a connection.
    my %pairs = map { join(' ', map { normalize($_) } split) => 1 } read_file('/var/lib/router/backends');
    my @stale = grep { !$pairs{ "$_->{called} " . address_of($_->{server}) } } @connections;
    my @established = grep { $_->{state} ne 'SYN_SENT' } @stale;
    reset_connections({}, @established);
    last if $is_last || @established == @stale;
    # By then each SYN has its answer, or conntrack has forgotten it.
    pause(1);
  }
}

END { local $?; stop_intercepting() }
$SIG{ALRM} = sub { die "resetting connections took too long\n" };
alarm 25;
my %commands = (peer => \&check_peer, removed => \&reset_removed);
my ($command, @arguments) = @ARGV;
$commands{$command}->(@arguments);
