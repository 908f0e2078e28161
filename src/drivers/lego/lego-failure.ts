const MAX_LENGTH = 400
/** Shorter values are settings such as a TTL, and would match all over a message. */
const MIN_VALUE_LENGTH = 4
const LOG_ENTRY = /^\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d /m

/**
 * The last entry of lego's log, in one line. Read-only clients see it, and providers quote their
 * requests, so the value of each variable is replaced by its name.
 */
export const describeLegoFailure = (
  log: string,
  environment: Readonly<Record<string, string>>,
): string => {
  const entry = (log.split(LOG_ENTRY).at(-1) ?? '').replace(
    /^Could not obtain certificates:\s+(error: one or more domains had a problem:)?/,
    '',
  )
  return Object.entries(environment)
    .flatMap(([name, value]) => listSpellings(value).map((text) => ({ name, text })))
    .sort((a, b) => b.text.length - a.text.length)
    .reduce((rest, { name, text }) => rest.split(text).join(`$${name}`), entry)
    .replace(/(\/\/)[^/\s]+@/g, '$1...@')
    .replace(/(\?)[\w.-]+=[^\s"]*/g, '$1...')
    .replace(/\b(Basic|Bearer) [\w+/=.-]+/g, '$1 ...')
    .replace(/[\s\p{C}]+/gu, ' ')
    .trim()
    .slice(0, MAX_LENGTH)
}

/** Includes its long words, since a value may be a list of tokens or a JSON document. */
const listSpellings = (value: string): string[] =>
  [
    value.trim(),
    JSON.stringify(value).slice(1, -1),
    String(new URLSearchParams({ '': value })).slice(1),
    ...(value.match(/[\w+-]{8,}/g) ?? []),
  ].filter((text) => text.length >= MIN_VALUE_LENGTH)

/** What lego says if it finds no zone or the wrong one, or does not see its record. */
const LOOKUP_FAILURE =
  /\bzone\b|start of authority|nameserver|propagation:|\bNS \S+ (returned|did)/i

/** Empty unless other resolvers may help. */
export const adviseOnResolvers = (reason: string, resolvers: readonly string[] = []): string => {
  if (!LOOKUP_FAILURE.test(reason)) return ''
  return resolvers.length > 0
    ? '; check that the hosts reach x-serfnode.acme_dns.resolvers, and that those see the public zone'
    : "; if the hosts' DNS has an inner zone of that name, set x-serfnode.acme_dns.resolvers to a public resolver"
}
