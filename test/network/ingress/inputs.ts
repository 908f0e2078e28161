import { generateKeyPairSync } from 'node:crypto'
import { createAuthorityPem, createLeafPem } from '../../../src/lib/x509.ts'
import type { ProxiedRoute } from '../../../src/network/ingress/check-input.ts'
import type { ProxyInput } from '../../../src/network/ingress/proxy-input.ts'

const newKey = () => generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
export const rsaKey = (modulusLength: number) =>
  generateKeyPairSync('rsa', { modulusLength }).privateKey

const VALIDITY = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2049, 0) }
const rootKey = newKey()
export const ROOT = createAuthorityPem(rootKey, ['test'], VALIDITY)

export const issue = (name: string, key = newKey()) => ({
  chain: createLeafPem(key, name, rootKey, VALIDITY),
  key: String(key.export({ format: 'pem', type: 'pkcs8' })),
})

/** Both have the password `secret`. */
export const USERS = [
  { name: 'ann', hash: '$2y$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW' },
  {
    name: 'bob',
    hash: '$6$salt$egUxKNxDs8kPfh8iPMNcosMhb2eWah6d3R44JDm5Rj/j/XWR5E33QPd0YmHXoDHOIDR6kL5D3JcQcz0O8FHE00',
  },
]

export const toRoute = (url: string, more: Partial<ProxiedRoute> = {}): ProxiedRoute => {
  const [, plain, name = '', path = ''] = /^(http:\/\/)?([^/]+)(.*)$/.exec(url) ?? []
  return { name, path, scheme: plain ? 'http' : 'https', port: 80, address: '127.0.0.1', ...more }
}

export const SETTINGS = { ports: { http: 80, https: 443 }, hasIpv6: false }

export const toInput = (more: Partial<ProxyInput>): ProxyInput => ({
  routes: [],
  certificates: new Map(),
  thumbprint: undefined,
  settings: SETTINGS,
  hiddenRanges: [],
  ...more,
})
