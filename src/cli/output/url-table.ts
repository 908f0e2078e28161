import { toServiceKey } from '../../lib/replica-key.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import type { IngressView, UrlView } from '../../views/ingress-view.ts'
import { describeProxy, formatOrderFailure, formatUrlNote } from '../../views/text/url-texts.ts'
import { type Column, renderTable } from './table.ts'

const NONE = '-'

const STYLES: Readonly<Record<string, Style>> = {
  valid: 'green',
  pending: 'yellow',
  expiring: 'yellow',
  expired: 'red',
  failed: 'red',
}

const urlColumns = (prefix?: string): Column<UrlView>[] => [
  { title: 'URL', value: ({ url }) => url, rank: 0, minWidth: 28 },
  {
    title: 'SERVICE',
    value: (url) => toServiceKey(url.project, url.service),
    rank: 2,
    minWidth: 12,
  },
  {
    title: 'CERTIFICATE',
    value: ({ certificate }) => certificate?.state ?? NONE,
    style: ({ certificate }) => certificate && STYLES[certificate.state],
    rank: 1,
  },
  { title: 'SOURCE', value: ({ certificate }) => certificate?.source ?? NONE, rank: 5 },
  {
    title: 'EXPIRES',
    value: ({ certificate }) => certificate?.expires?.slice(0, 10) ?? NONE,
    rank: 3,
    overflow: 'never',
  },
  { title: 'HOSTS', value: ({ hosts }) => hosts.join(',') || NONE, rank: 4, overflow: 'end' },
  {
    title: 'NOTE',
    value: (url) => formatUrlNote(url, (certificate) => formatOrderFailure(certificate, prefix)),
    rank: 6,
    overflow: 'below',
    optional: true,
  },
]

/** The URLs, and a line for each host that has not confirmed them. */
export const renderUrls = (
  { urls, proxies }: IngressView,
  screen: Screen,
  prefix?: string,
): string =>
  renderTable(urlColumns(prefix), urls, screen) +
  proxies
    .filter(({ state }) => state !== 'current')
    .map((proxy) => `${printable(describeProxy(proxy))}\n`)
    .join('')
