// A shop and its backups in memory, with the actions of a restore. It notes each act that must never happen.
import type { BackupPart } from '../../../src/operations/backup/backup-catalog.ts'
import { withNeeded } from '../../../src/operations/backup/deployed-specs.ts'
import { mount, specsOf } from './fixtures.ts'

export const SHOP = `
services:
  etcd: { image: app }
  db: { image: app, depends_on: [etcd], volumes: ["data:/var/lib/mysql"] }
  migrate: { image: app, depends_on: [db, cache] }
  cache: { image: app }
  report: { image: app, x-serfnode: { schedule: { cron: "@daily" } } }
  web:
    image: app
    volumes: ["uploads:/uploads", "./media:/media"]
    depends_on: { migrate: { condition: service_completed_successfully } }
volumes: { data: , uploads: }`

const SPECS = await specsOf(SHOP)
const { web: BLOG } = await specsOf(
  'services: { web: { image: app, environment: [DB=db.shop.serf] } }',
)

export const HOSTS = [{ id: 'h1', name: 'one', state: 'up' }]

/** A part's `snapshot` is its content here. */
export const partsOf = (content: (name: string) => string): Record<string, BackupPart> => ({
  db: { type: 'dump', services: ['db'], file: 'db.dump', snapshot: content('db'), bytes: 1 },
  uploads: {
    type: 'volumes',
    services: ['web'],
    sets: [{ services: ['web'], volumes: ['shop_uploads'] }],
    file: 'shop.tar',
    snapshot: content('uploads'),
    bytes: 1,
  },
  media: {
    type: 'path',
    services: ['web'],
    path: './media',
    host: 'one',
    is_file: false,
    file: 'media.tar',
    snapshot: content('media'),
    bytes: 1,
  },
})

const USERS: Record<string, string[]> = {
  db: ['shop/web', 'shop/report', 'blog/web'],
  uploads: ['shop/web'],
  media: ['shop/web'],
}

const nameOf = ({ type }: BackupPart) => ({ dump: 'db', volumes: 'uploads', path: 'media' })[type]

/** `deployed` are services of the shop, which all run. */
export const openShop = (deployed = Object.keys(SPECS)) => {
  const data: Record<string, string> = { db: 'present', uploads: 'present', media: 'present' }
  const specs = new Map(deployed.map((name) => [`shop/${name}`, SPECS[name]]))
  if (deployed.length > 0) specs.set('blog/web', { ...BLOG, networking: undefined } as never)
  const running = new Set([...specs.keys()].filter((key) => key !== 'shop/migrate'))
  const undos = new Map<string, { parts: BackupPart[]; stopped?: string[] }>()
  const wrongs: string[] = []
  const state = { migratedOn: 'present' }
  const overwrite = (part: BackupPart): void => {
    const name = nameOf(part)
    const isSaved = [...undos.values()].some(({ parts }) =>
      parts.some((each) => nameOf(each) === name && each.snapshot === 'present'),
    )
    if (data[name] === 'present' && !isSaved) wrongs.push(`${name} was overwritten unsaved`)
    if (USERS[name]?.some((key) => running.has(key))) wrongs.push(`${name} was overwritten in use`)
    if (name === 'db' && !running.has('shop/db')) wrongs.push('db was loaded while it was stopped')
    data[name] = part.snapshot
  }
  const add = (names: readonly string[], starts: boolean): void => {
    for (const name of names) {
      specs.set(`shop/${name}`, SPECS[name])
      if (starts) running.add(`shop/${name}`)
    }
  }
  // biome-ignore lint/suspicious/noExplicitAny: each action has a request of its own.
  const workerActions: Record<string, (request: any) => unknown> = {
    verify: () => {},
    copy: () => {},
    store: ({ dumps, sets, paths, into, isTrial, stopped }) => {
      const { db, uploads, media } = partsOf((name) => data[name] ?? '')
      const found = [...dumps.map(() => db), ...sets.map(() => uploads), ...paths.map(() => media)]
      const stored = { version: 1, parts: [...(into?.parts ?? []), ...found], missing: [], stopped }
      if (isTrial) return stored
      if (found.some((part) => USERS[nameOf(part)]?.some((key) => running.has(key))))
        wrongs.push('data was saved while it was written to')
      const id = into?.id ?? `undo${undos.size + 1}`
      undos.set(id, stored)
      return { ...stored, id }
    },
    importVolumes: ({ part }) => overwrite(part),
    replace: ({ paths, dumps }) => {
      for (const part of [...paths.map((each: { part: BackupPart }) => each.part), ...dumps])
        overwrite(part)
    },
  }
  const actions = {
    worker: async (action: string, request: object) => workerActions[action]?.(request),
    observe: async () => ({
      hosts: HOSTS,
      specs: new Map(specs),
      deployed: [...specs.keys()]
        .filter((key) => key.startsWith('shop/'))
        .map((key) => ({
          name: key.slice(5),
          ready: Number(running.has(key)),
          state: running.has(key) || key === 'shop/migrate' ? 'ready' : 'stopped',
          mounts: key === 'shop/web' ? [mount('./media')] : [],
        })),
      replicas: [...specs.keys()].map((key) => {
        const [project, service] = key.split('/')
        return {
          project,
          service,
          number: 1,
          status: { state: running.has(key) ? 'running' : 'stopped' },
        }
      }),
    }),
    remove: async () => {},
    create: async (names: readonly string[]) => add(names, false),
    deploy: async (names: readonly string[]) => add(withNeeded(names, SPECS), true),
    stop: async (keys: readonly string[]) => {
      for (const key of keys) running.delete(key)
    },
    start: async (names: readonly string[]) => {
      for (const name of names) running.add(name.replace(/\.1$/, ''))
    },
    startFor: async (services: readonly string[], names: readonly string[]) => {
      const needed = withNeeded(
        services.map((key) => key.slice(5)),
        SPECS,
      )
      for (const name of needed) if (names.includes(`shop/${name}.1`)) running.add(`shop/${name}`)
    },
    migrate: async (jobs: readonly string[]) => {
      if (!jobs.includes('shop/migrate')) return
      if (!running.has('shop/cache')) wrongs.push('the migration ran without its dependency')
      if (running.has('shop/web')) wrongs.push('web ran before its migration')
      state.migratedOn = data['db'] ?? ''
    },
  }
  return { data, running, undos, wrongs, state, actions, workerActions }
}

export const recordLines = (signal = new AbortController().signal) => {
  const lines: string[] = []
  const err = {
    line: (text: string) => void lines.push(text),
    print: (text: string) => void lines.push(text),
    paint: (_: unknown, text: string) => text,
  }
  return { lines, context: { err, signal, engine: {} } as never }
}
