import { stableHash } from '../../lib/hash.ts'
import { toProxyPem } from '../../spec/ingress/proxy-accepts.ts'
import { toWildcard } from '../../spec/ingress/route-url.ts'
import type { KeyPair } from '../../spec/ingress/routes.ts'
import { isValidName } from './check-input.ts'

/**
 * A file for each certificate, and their list. Each serves only the name that it is given for. That of
 * `defaultName` comes first, which makes it HAProxy's answer to a client that names no known server.
 */
export const renderCertificates = (
  certificates: ReadonlyMap<string, KeyPair>,
  defaultName = '',
) => {
  const pems = encodeAll(certificates)
  const names = [...pems.keys()].filter(isValidName).sort()
  const served = names.filter((name) => pems.get(name))
  const files: Record<string, string[]> = {}
  const first = [defaultName, toWildcard(defaultName)].find((name) => served.includes(name))
  const list = [...new Set(first ? [first, ...served] : served)].map((name) => {
    const pem = pems.get(name) ?? ''
    // Named after its content, so that a reload writes only the new ones.
    const file = `${stableHash(pem)}.pem`
    files[file] = [pem.trimEnd()]
    return [file, name, ...exceptions(name, served)].join(' ')
  })
  return {
    files: { 'certificates.list': list, ...files },
    hasDefault: first !== undefined,
    refused: names.filter((name) => !pems.get(name)),
  }
}

/** A line of the list may have 64 KB. Further names may get the wildcard's certificate, which covers them. */
const MAX_EXCEPTIONS = 250

/** HAProxy would prefer a wildcard's ECDSA certificate to a name's own RSA certificate. */
const exceptions = (wildcard: string, names: readonly string[]): string[] =>
  (wildcard.startsWith('*') ? names : [])
    .filter((name) => name !== wildcard && toWildcard(name) === wildcard)
    .slice(0, MAX_EXCEPTIONS)
    .map((name) => `!${name}`)

/** Of the last call: OpenSSL takes milliseconds for each pair, and few of them change. */
let encoded = new Map<string, KeyPair & { pem: string | undefined }>()

const encodeAll = (certificates: ReadonlyMap<string, KeyPair>): Map<string, string | undefined> => {
  encoded = new Map(
    [...certificates].map(([name, { chain, key }]) => {
      const known = encoded.get(name)
      const isSame = known?.chain === chain && known.key === key
      return [name, isSame ? known : { chain, key, pem: toProxyPem({ chain, key }) }]
    }),
  )
  return new Map([...encoded].map(([name, { pem }]) => [name, pem]))
}
