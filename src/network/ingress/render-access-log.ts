// The access log: one line of JSON for each request, in the log of the proxy's container.
// operations/logs/access-log.ts reads it. The variables are those of render-frontend.ts.
import { literal } from './haproxy-syntax.ts'

const text = (sample: string): string => `"%[${sample},bytes(0,500),json(utf8s)]"`

const format = (fields: Record<string, string>): string =>
  `'{${Object.entries(fields).map(([name, value]) => `"${name}":${value}`)}}'`

/** An absent value is `-`. `ingress-proxy` opens the file descriptor. */
export const LOG_SETTINGS = [
  'log fd@3 len 4096 format raw daemon info',
  // Load balancers and browsers open connections that they never use.
  'option dontlognull',
  'option http-ignore-probes',
  `log-format ${format({
    address: '"%[var(txn.visitor)]"',
    name: text('var(txn.name)'),
    method: text('var(txn.method)'),
    path: text('var(txn.path)'),
    status: '%ST',
    bytes: '%B',
    duration_ms: '%Ta',
    service: text('var(txn.service)'),
  })}`,
  `error-log-format ${format({
    address: '"%ci"',
    name: text('ssl_fc_sni'),
    error: text('fc_err_str'),
    tls_error: text('ssl_fc_err_str'),
  })}`,
]

export const SKIP_LOG_RULE = 'http-request set-log-level silent'
const KEEP_LOG_RULE = 'http-request set-log-level info'

/** For the answers that precede the choice of a route. A path's parameters may hold a session's id. */
export const LOGGED_NAME_RULES = [
  'http-request set-var(req.is_logged) bool(1) if { var(req.name) -m str -f logged.list } || { str(*.),concat(,req.domain) -m str -f logged.list }',
  ...[
    KEEP_LOG_RULE,
    'http-request set-var(txn.visitor) var(req.visitor)',
    'http-request set-var(txn.name) var(req.name)',
    'http-request set-var(txn.method) method',
    `http-request set-var(txn.path) 'path,regsub("[;#].*",)'`,
  ].map((rule) => `${rule} if { var(req.is_logged) -m found }`),
]

export const loggedRouteRules = (service = '-'): string[] => [
  KEEP_LOG_RULE,
  `http-request set-var(txn.service) ${literal(service)}`,
]
