// Apps believe these headers, so a visitor must not set them. The variables are those of render-frontend.ts.

/** A CDN sets some of these, and passes on the others. */
const ADDRESS_HEADERS = `(x-|x-cluster-|true-|fastly-|fly-|proxy-|wl-proxy-)?client-ip (cf|do)-connecting-ip(v6)?
  cf-pseudo-ipv4 cloudfront-viewer-address x-azure-(client|socket)ip x-appengine-(user-ip|remote-addr)
  x-envoy-external-address x-originating-ip (x-)?remote-(ip|addr) x-original-(forwarded-)?for`

/** Only this proxy may tell the name and path, since it has checked them. CGI turns `Proxy` into `HTTP_PROXY`. */
const RESERVED_HEADERS = `(x-)?forwarded.* x-real-ip x-(original|rewrite)-ur[il] x-(original-)?host x-http-host-override
  x-(envoy-original|invoke|matched)-path unencoded-url (x-)?script-name path-info proxy`

/** CGI and its heirs read an underscore, a dot and other signs as a hyphen, and some apps look for `HTTP_CLIENT_IP`. */
const anySpelling = (names: string): string =>
  `(http-)?(${names.replace(/\s+/g, '|')})$`.replaceAll('-', '[^a-z0-9]')

export const HEADER_RULES = [
  `http-request del-header '^${anySpelling(RESERVED_HEADERS)}' -m reg`,
  `http-request del-header '^(?=http|.*[^a-z0-9-])${anySpelling(ADDRESS_HEADERS)}' -m reg`,
  // With the PROXY protocol the peer is the balancer's client, who has written the headers.
  `http-request del-header '^${anySpelling(ADDRESS_HEADERS)}' -m reg unless is_trusted`,
  // A further proxy would drop the headers that `Connection` names.
  'http-request del-header connection if { req.hdr(connection) -i -m beg x-forwarded x-real-ip }',
  // Requests in such a tunnel would pass no rule.
  'http-request del-header upgrade if { req.hdr(upgrade) -i -m beg h2 }',
  'http-request set-header x-real-ip %[var(req.visitor)]',
  'http-request add-header x-forwarded-for %[var(req.visitor)]',
  'http-request add-header x-forwarded-proto %[var(req.scheme)]',
  'http-request add-header x-forwarded-host %[req.fhdr(host)]',
  'http-request set-var(req.port) str(https),strcmp(req.scheme),iif(80,443)',
  'http-request set-var(req.port) req.fhdr(host),port_only if { req.fhdr(host) -m sub : }',
  'http-request add-header x-forwarded-port %[var(req.port)]',
]
