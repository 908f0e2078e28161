import type {
  CertificateView,
  IngressView,
  ProxyView,
  UrlView,
} from '../../src/views/ingress-view.ts'

export const VALID: CertificateView = {
  source: 'acme',
  state: 'valid',
  expires: '2027-04-01T00:00:00.000Z',
}

export const FAILURE = {
  reason: 'shop.test points at 192.0.2.9',
  count: 2,
  next_attempt: '2027-01-15T08:20:00.000Z',
}

export const urlView = (changes: Partial<UrlView> = {}): UrlView => ({
  url: `https://${changes.name ?? 'shop.test'}`,
  name: 'shop.test',
  project: 'shop',
  service: 'web',
  hosts: ['h1'],
  certificate: VALID,
  ...changes,
})

export const UNISSUED = urlView({
  hosts: [],
  certificate: { source: 'acme', state: 'failed', failure: FAILURE },
})

/** `states` are those of the proxies on h1, h2 and so on. */
export const ingressView = (
  states: readonly ProxyView['state'][],
  urls = [urlView()],
): IngressView => ({
  urls,
  proxies: states.map((state, index) => ({
    host: `h${index + 1}`,
    name: `h${index + 1}`,
    state,
    ...(state === 'failed' && { problem: 'port 443 is taken' }),
  })),
})
