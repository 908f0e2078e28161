// Runs `backup restore` on the shop in memory.
import assert from 'node:assert/strict'
import { restoreBackup } from '../../../src/operations/backup/restore/restore-backup.ts'
import { formatError } from '../../../src/operations/format-error.ts'
import { loadProject } from '../../spec/compose/load-project.ts'
import { backupsOf, SETTINGS, taken } from './fixtures.ts'
import { openShop, partsOf, recordLines, SHOP } from './restored-shop.ts'

export const PROJECT = await loadProject(SHOP)
export const ID = '2027-01-01T03'
export const INDEX = { version: 1, parts: Object.values(partsOf(() => 'old')), missing: [] }
const WINDOW = {
  ...{
    service: 'db',
    archive: 'a',
    from: '2027-01-01T00:00:00.000Z',
    until: '2027-01-03T00:00:00.000Z',
  },
  bases: [{ backup: 'base', time: '2027-01-01T00:00:00.000Z', bytes: 1, timeline: '2' }],
}
export const SHOP_KEYS = Object.keys(PROJECT.services)

/** With `as: true`, the shop in memory is the project that gets the data, and the backup is that of `live`. */
export const restore = async ({
  deployed = SHOP_KEYS,
  left = [] as string[],
  as = false,
  request = {},
  index = {},
  backup = {},
  settings = {},
  project = PROJECT,
  agrees = true,
  recovers = true,
  otherSpecs = [] as [string, unknown][],
  volumes = [] as object[],
  makeSpecs = async (services: string[]): Promise<unknown> => `specs of ${services}`,
} = {}) => {
  const shop = openShop(deployed)
  const { lines, context } = recordLines()
  const [questions, copies]: [string[], Record<string, unknown>[]] = [[], []]
  const listings: object[] = []
  const source = async (action: string, asked: never) => {
    if (action === 'list') listings.push(asked)
    if (action === 'list') return backupsOf(taken(ID)).map((each) => ({ ...each, ...backup }))
    if (action === 'windows') return [WINDOW]
    if (action === 'dumpRecovered') {
      assert.ok(shop.running.has('shop/web') || deployed.length === 0, 'the site is stopped')
      assert.ok(recovers, 'no recovery')
      return [partsOf(() => 'recovered')['db']]
    }
    return action === 'index' ? { ...INDEX, ...index } : void copies.push(asked)
  }
  shop.workerActions['list'] = () => backupsOf(taken('2027-01-02T03', { kind: 'undo' }))
  const observe = async () => {
    const cluster = await shop.actions.observe()
    return { ...cluster, volumes, specs: new Map([...cluster.specs, ...otherSpecs]) }
  }
  const opened = {
    settings: { ...SETTINGS, ...settings },
    source,
    actions: { ...shop.actions, observe },
    hasLeftData: async (paths: string[]) =>
      left.some((each) => each === 'a volume' || paths.includes(each)),
    makeSpecs,
  }
  const consent = async (question: string) => {
    questions.push(question)
    assert.ok(agrees, 'declined')
  }
  const refusal = await restoreBackup(
    as ? { ...project, name: 'live' } : project,
    { flags: [], as: as ? project : undefined, ...request },
    opened as never,
    consent,
    context,
  ).then(
    () => '',
    (error: unknown) => formatError(error, { paint: (_, text) => text }).join('\n'),
  )
  const isUnchanged = Object.values(shop.data).every((content) => content === 'present')
  return { ...shop, lines, questions, copies, listings, refusal, isUnchanged }
}
