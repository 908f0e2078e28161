import { type ComposeKey, SERVICE_KEYS } from './service-keys.ts'

/** Keys outside of services. */
const OTHERS: readonly ComposeKey[] = [
  { key: 'configs', is: 'works' },
  { key: 'include', is: 'works' },
  { key: 'name', is: 'works' },
  {
    key: 'networks',
    is: 'otherwise',
    note: 'only those with `external: true`; see `services.networks`',
  },
  { key: 'secrets', is: 'works' },
  { key: 'version', is: 'nothing', note: 'Compose ignores it too' },
  { key: 'volumes', is: 'works' },
]

const WORDS: Record<ComposeKey['is'], string> = {
  works: 'works',
  otherwise: 'works in part',
  refused: '**refused**',
  nothing: 'no effect',
}

const row = ({ key, is, note = '', refuses }: ComposeKey, prefix: string): string =>
  `| \`${prefix}${key}\` | ${is === 'refused' && refuses ? 'some values **refused**' : WORDS[is]} | ${note} |\n`

/** A row for each key of the Compose specification: what becomes of it here. */
export const keysTable = (): string =>
  [
    '| key | | |\n|---|---|---|\n',
    ...OTHERS.map((key) => row(key, '')),
    ...SERVICE_KEYS.map((key) => row(key, 'services.')),
  ].join('')

/** The reference page of the Compose keys. */
export const composeKeysPage = (): string => `# Compose keys\n\n${keysTable()}`
