// `x-serfnode.acme_dns` in the form that hosts store. The values of `environment` are secrets.
import * as v from 'valibot'
import { isAddress } from '../../lib/ip.ts'
import { VariableNamesSchema } from '../service/variable-names.ts'

export const DNS_PROVIDER_PATTERN = /^[a-z\d][a-z\d-]{0,39}$/
export const DNS_IMAGE_PATTERN = /^\w[\w.:/@-]{0,299}$/

/** `192.0.2.1`, `192.0.2.1:53`, `2001:db8::1` or `[2001:db8::1]:53`. */
export const isDnsResolver = (text: string): boolean => {
  const [, ipv4 = '', ipv6 = '', port] = /^(?:([^:]+)|\[(.+)\]):([1-9]\d*)$/.exec(text) ?? []
  return isAddress(text) || ((isAddress(ipv4, 4) || isAddress(ipv6, 6)) && Number(port) < 2 ** 16)
}

export const DnsEnvironmentSchema = v.pipe(
  v.record(
    v.pipe(v.string(), v.regex(/^[A-Za-z_]\w{0,99}$/)),
    v.pipe(v.string(), v.maxLength(8192), v.excludes('\0')),
  ),
  v.maxEntries(50),
)

export const AcmeDnsSchema = v.object({
  /** As lego names it. */
  provider: v.pipe(v.string(), v.regex(DNS_PROVIDER_PATTERN)),
  environment: DnsEnvironmentSchema,
  image: v.optional(v.pipe(v.string(), v.regex(DNS_IMAGE_PATTERN))),
  resolvers: v.optional(v.array(v.pipe(v.string(), v.check(isDnsResolver)))),
  variables: v.optional(VariableNamesSchema),
})

export type AcmeDns = v.InferOutput<typeof AcmeDnsSchema>
