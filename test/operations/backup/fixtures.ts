import { listBackups, type ResticSnapshot } from '../../../src/operations/backup/backup-catalog.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import type { BackupSettings } from '../../../src/spec/service/backup.ts'
import { IMAGE, loadProject } from '../../spec/compose/load-project.ts'

export const SETTINGS: BackupSettings = {
  project: 'shop',
  repository: 's3:https://s3.example.com/bucket',
  environment: { RESTIC_PASSWORD: 'secret' },
  secrets: {},
  options: [],
  keep: 'all',
  rehearse: 1_000,
  timeout: 60_000,
  commands: { db: { dump: ['dump'], restore: ['restore'] } },
  skipped: [],
  exclude: [],
}

type Taken = {
  series?: string
  /** `none`: it was interrupted before its index. */
  kind?: string
  lacks?: string[]
  files?: Record<string, number>
}

/** The snapshots of a backup whose id is its time, such as `2027-01-15T03`. */
export const taken = (
  id: string,
  { series = 'a', kind = 'complete', lacks = [], files = { 'shop.tar': 100 } }: Taken = {},
): ResticSnapshot[] => {
  const snapshot = (file: string, bytes: number, tags: string[] = []) => ({
    id: `${id} ${file}`,
    time: `${id}:30:00Z`,
    paths: [`/${file}`],
    tags: ['project=shop', `series=${series}`, `backup=${id}`, ...tags],
    summary: { total_bytes_processed: bytes },
  })
  return [
    ...Object.entries(files).map(([file, bytes]) => snapshot(file, bytes)),
    ...(kind === 'none'
      ? []
      : [snapshot('index.json', 1, [`kind=${kind}`, ...lacks.map((name) => `lacks=${name}`)])]),
  ]
}

export const backupsOf = (...backups: ResticSnapshot[][]) => listBackups(backups.flat())

export const mount = (path: string, hosts = ['h1'], is_writable = true, target = '/mounted') => ({
  source: path.replace(/^\./, '/srv/shop'),
  target,
  hosts,
  is_writable,
  ...(path.startsWith('.') && { path }),
})

export const service = (name: string, changes = {}) => ({
  project: 'shop',
  name,
  needs: [],
  ready: 1,
  ...changes,
})

/** The specs that `up` makes of a Compose file, by service. */
export const specsOf = async (text: string) => {
  const project = await loadProject(text)
  return Object.fromEntries(
    Object.keys(project.services).map((name) => [
      name,
      toServiceSpec(project, name, { image: IMAGE, files: [] }),
    ]),
  )
}
