// The settings of ingress that `serfnode host set` stores, and their syntax.
import { contains, ipFamily, isAddress, isCidr, normalizeIp } from '../../lib/ip.ts'
import type { IngressSettingName } from '../settings/host-settings.ts'
import { parseRouteUrl } from './route-url.ts'

export type IngressSettings = {
  /** Undefined for Let's Encrypt, and then the cluster signs local names itself. */
  acmeDirectory?: string
  /** PEM: the authority that has signed the certificate of the directory's server. */
  acmeCa?: string
  acmeEmail?: string
  /** What each host publishes. */
  ports: { http: number; https: number }
  hasIpv6: boolean
  /** IPv4. */
  floatingAddress?: string
  /** Load balancers in front of the hosts, and how they pass the visitor's address on. `services` has service keys. */
  trustedProxies?: {
    ranges: readonly string[]
    services?: readonly string[]
    via: 'x-forwarded-for' | 'proxy-protocol'
  }
  /** The name whose certificate a client gets that sends no SNI. */
  defaultCertificate?: string
}

/** As users write them, except that `acme_ca` is the content of the file. */
export type IngressTexts = Readonly<Partial<Record<IngressSettingName, string>>>

/** Stands for an invalid `acme_directory`: orders must fail then, and not go to Let's Encrypt. */
export const INVALID_DIRECTORY = 'about:invalid-acme_directory'

/** An invalid value counts as unset, except for `acme_directory`. */
export const parseIngressSettings = (texts: IngressTexts): IngressSettings =>
  Object.assign(
    { ports: { http: 80, https: 443 }, hasIpv6: false },
    texts.acme_directory !== undefined && { acmeDirectory: INVALID_DIRECTORY },
    ...listTexts(texts).map(([name, text]) => INGRESS_SYNTAX[name].parse(text)),
  )

/** A message for each invalid value. It does not repeat the value, which may hold a password. */
export const listInvalidSettings = (texts: IngressTexts): string[] =>
  listTexts(texts).flatMap(([name, text]) =>
    INGRESS_SYNTAX[name].parse(text) ? [] : `${name}: expected ${INGRESS_SYNTAX[name].expected}`,
  )

const listTexts = (texts: IngressTexts) => Object.entries(texts) as [IngressSettingName, string][]

/** The certificates in a PEM file, without its keys and comments. */
export const findPemCertificates = (text: string): string[] =>
  text.match(/-----BEGIN CERTIFICATE-----[\sA-Za-z\d+/=]+-----END CERTIFICATE-----/g) ?? []

type SettingParser = (text: string) => Partial<IngressSettings> | false

const parseDirectory: SettingParser = (text) =>
  /^https:\/\/[^\s/@]+(?:\/[!-~]*)?$/.test(text) && URL.canParse(text) && { acmeDirectory: text }

const parseAuthority: SettingParser = (text) =>
  text !== '' && findPemCertificates(text).join('\n') === text.trim() && { acmeCa: text }

const parseEmail: SettingParser = (text) =>
  /^\w[\w.+'-]{0,63}@[\w-]+(?:\.[\w-]+)+$/.test(text) && { acmeEmail: text }

const parsePorts: SettingParser = (text) => {
  const [, http = 0, https = 0] = /^([1-9]\d*), ?([1-9]\d*)$/.exec(text)?.map(Number) ?? []
  return http !== https && Math.max(http, https) <= 65_535 && { ports: { http, https } }
}

const UNUSABLE_RANGES = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3']

const parseFloatingAddress: SettingParser = (text) =>
  isAddress(text, 4) &&
  !UNUSABLE_RANGES.some((range) => contains(range, text)) && { floatingAddress: text }

const SERVICE_KEY = /^(?=[^/]*[a-z])[a-z\d][a-z\d_-]*\/[\w.-]+$/

const parseTrustedProxies: SettingParser = (text) => {
  const via = /^proxy-protocol:/i.test(text) ? 'proxy-protocol' : 'x-forwarded-for'
  const parts = text
    .replace(new RegExp(`^${via}:`, 'i'), '')
    .split(',')
    .map((part) => part.trim())
  const services = parts.filter((part) => via === 'x-forwarded-for' && SERVICE_KEY.test(part))
  const ranges = parts
    .filter((part) => !services.includes(part))
    .map((part) => (part.includes('/') ? part : `${part}/${ipFamily(part) === 4 ? 32 : 128}`))
  if (!ranges.every((range) => isCidr(range))) return false
  return {
    trustedProxies: {
      ranges: ranges.map(normalizeIp),
      ...(services.length > 0 && { services }),
      via,
    },
  }
}

const parseDefaultCertificate: SettingParser = (text) => {
  const parsed = parseRouteUrl(text)
  return 'name' in parsed && parsed.path === '' && { defaultCertificate: parsed.name }
}

export const INGRESS_SYNTAX: Readonly<
  Record<IngressSettingName, { parse: SettingParser; expected: string; defaultText: string }>
> = {
  acme_directory: {
    parse: parseDirectory,
    expected: 'an https URL without a login, such as https://ca.example.com/acme/directory',
    defaultText: "Let's Encrypt",
  },
  acme_ca: {
    parse: parseAuthority,
    expected: 'certificates in PEM format',
    defaultText: 'the public authorities',
  },
  acme_email: {
    parse: parseEmail,
    expected: 'one address, such as ops@example.com',
    defaultText: 'none',
  },
  ingress_ports: {
    parse: parsePorts,
    expected: 'two different ports, for HTTP and HTTPS, such as 8080,8443',
    defaultText: '80,443',
  },
  ingress_ipv6: {
    parse: (text) => ['on', 'off'].includes(text) && { hasIpv6: text === 'on' },
    expected: 'on or off',
    defaultText: 'off',
  },
  floating_address: {
    parse: parseFloatingAddress,
    expected: "an unused IPv4 address of the hosts' LAN, without a prefix, such as 192.168.1.50",
    defaultText: 'none',
  },
  trusted_proxies: {
    parse: parseTrustedProxies,
    expected:
      'addresses, ranges or PROJECT/SERVICE, such as 10.1.0.0/24,shop/tunnel for X-Forwarded-For, or addresses and ranges after proxy-protocol:',
    defaultText: 'none',
  },
  default_certificate: {
    parse: parseDefaultCertificate,
    expected: 'the name of a route, such as shop.example.com',
    defaultText: 'none',
  },
}
