// `ingress` and `acme_dns` in `x-serfnode`.
import * as v from 'valibot'
import { isMap, isSeq } from 'yaml'
import {
  DNS_IMAGE_PATTERN,
  DNS_PROVIDER_PATTERN,
  DnsEnvironmentSchema,
  isDnsResolver,
} from '../../ingress/acme-dns.ts'
import { ROUTE_KEY_LIST } from '../../ingress/route-keys.ts'
import { parseRouteUrl } from '../../ingress/route-url.ts'
import { mayHaveSecret } from '../../ingress/route-values.ts'
import { routeUrl } from '../../ingress/routes.ts'
import { setOf } from '../../keys/value-parsers.ts'
import { transform } from '../../yaml/combinators.ts'
import { matching, portNumber } from '../../yaml/scalars.ts'
import { Hint, listOf, scalar, shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import { isNull, mapEntries, report, type YamlValue } from '../../yaml/yaml-value.ts'
import type { ComposeAcmeDns, ComposeRoute } from '../policy-model.ts'
import type { ParseContext } from './context.ts'
import { struct, unlessBlank, variables } from './values.ts'

const url = scalar({
  expected: 'a name with an optional path, such as shop.example.com/api',
  secret: mayHaveSecret,
  parse: (text) => {
    const parsed = parseRouteUrl(text)
    return 'problem' in parsed ? new Hint(parsed.problem) : routeUrl(parsed)
  },
})

const routeFields = ({ resolve }: ParseContext): ValueParser<ComposeRoute> => {
  const keyParsers = ROUTE_KEY_LIST.map(({ writtenAs, parser, isPath }) => [
    writtenAs,
    isPath ? unlessBlank(transform(parser, (path) => resolve(String(path)))) : parser,
  ])
  return shortOrLong<ComposeRoute>(
    transform(url, (text) => ({ url: text })),
    struct<Pick<ComposeRoute, 'url' | 'port'>>(
      { url, port: portNumber(1), ...Object.fromEntries(keyParsers) },
      { required: ['url'] },
    ),
  )
}

/** Elsewhere an empty key counts as absent, which here would open the route to everyone. */
const refuseEmptyGuards = (parsed: ComposeRoute, at: YamlValue): ComposeRoute | undefined => {
  const guards = mapEntries(at)?.filter(({ key }) =>
    ROUTE_KEY_LIST.some(({ writtenAs, isGuard }) => isGuard && writtenAs === key),
  )
  const empty = guards?.find(
    ({ value }) => isNull(value) || (isSeq(value.node) && value.node.items.length === 0),
  )
  return empty
    ? report(empty.at, `${empty.key} is empty; fill it in, or remove it to admit everyone`)
    : parsed
}

export const ingress = (context: ParseContext): ValueParser<ComposeRoute[]> => {
  const route = transform(routeFields(context), refuseEmptyGuards)
  const routes = listOf(route, { allowSingle: true })
  return {
    ...routes,
    read: (value) => (isMap(value.node) ? transform(route, (one) => [one]) : routes).read(value),
  }
}

/** Its messages quote nothing, because the values are secrets. */
export const secretEnvironment = (
  { lookup }: ParseContext,
  example: string,
): ValueParser<Record<string, string>> => ({
  ...variables,
  read: (value) => {
    const problems: unknown[] = []
    const source = { ...value.source, report: (problem: unknown) => void problems.push(problem) }
    const entries = Object.entries(variables.read({ ...value, source }) ?? {})
    const values = Object.fromEntries(
      entries.map(([key, text]) => [key, text ?? lookup(key) ?? '']),
    )
    const isValid = problems.length === 0 && v.is(DnsEnvironmentSchema, values)
    return isValid
      ? values
      : report(value, `expected a map of up to 50 variables, such as { ${example}: VALUE }`)
  },
})

const resolver = scalar({
  expected:
    'the IP address of a DNS resolver, such as 9.9.9.9 or 192.0.2.1:5353, or a list of them',
  parse: (text) => (isDnsResolver(text) ? text : undefined),
})

export const acmeDns = (context: ParseContext): ValueParser<ComposeAcmeDns> =>
  struct<ComposeAcmeDns>(
    {
      provider: matching("lego's code of a DNS provider, such as cloudflare", DNS_PROVIDER_PATTERN),
      environment: secretEnvironment(context, 'CF_DNS_API_TOKEN'),
      image: unlessBlank(matching('the name of an image', DNS_IMAGE_PATTERN)),
      resolvers: setOf(resolver),
    },
    { required: ['provider'] },
  )
