// A recipe or a replicated volume on three hosts goes through rounds of overlapping faults. After each round it must become
// whole unaided, and every member must have every acknowledged row. See docs/internals/soak-test.md.
import assert from 'node:assert/strict'
import { appendFileSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describeError } from '../../../../src/lib/errors.ts'
import { eventually } from '../../eventually.ts'
import { discardFailureLogs } from '../../failure-logs.ts'
import { cutPowerOfDisk } from '../../lab/volume-disk.ts'
import { formatTime } from '../invariants/violation.ts'
import { type FaultStage, injectFaults } from './inject-faults.ts'
import { type ScheduledFault, scheduleRounds } from './schedule.ts'
import type { Soaked } from './subjects.ts'

export type DatabaseSoakOptions = {
  open(): Promise<Soaked>
  seed: number
  /** No round begins after this time. */
  minutes: number
  /** Gets the timeline, the report and the evidence. */
  folder: string
  signal: AbortSignal
}

export type DatabaseSoakReport = {
  rounds: number
  faults: Partial<Record<ScheduledFault['kind'], number>>
  acknowledged: number
  /** Acknowledged rows that a member lacked when the database was whole. */
  lost: string[]
  /** The rounds after which the database did not become whole by itself. */
  notRecovered: number[]
  /** For each other round, the time from the end of its faults until all members were ready and all clients wrote. */
  recoverySeconds: number[]
  /** Why the run ended early. */
  failure?: string
}

type DatabaseStage = FaultStage & { folder: string; report: DatabaseSoakReport }

/** A member may be this far behind. */
const LAG_MS = 60_000

const saveEvidence = async ({ app, folder, report, note }: DatabaseStage, name: string) => {
  const to = join(folder, `round-${report.rounds}-${name}`)
  await app.lab.logs(to)
  await writeFile(join(to, 'writes.json'), JSON.stringify(app.writes()))
  await writeFile(join(to, 'ps.txt'), (await app.trySerfnode('ps')).output)
  note(`the logs are in ${to}`)
}

/** The only help is to switch all hosts off and on. If that fails too, the run ends. */
const recover = async (stage: DatabaseStage): Promise<void> => {
  const { app, report, note } = stage
  const since = Date.now()
  try {
    await app.untilWhole()
    report.recoverySeconds.push(Math.round((Date.now() - since) / 1000))
  } catch (error) {
    note(`NOT RECOVERED: ${describeError(error).split('\n')[0]}`)
    report.notRecovered.push(report.rounds)
    await saveEvidence(stage, 'not-recovered')
    await Promise.all(app.servers.map(({ name }) => cutPowerOfDisk(app.lab, name)))
    await Promise.all(app.servers.map(app.boot))
    await app.untilWhole()
  }
  note(`whole after ${Math.round((Date.now() - since) / 1000)} s`)
}

const checkRows = async (stage: DatabaseStage): Promise<void> => {
  const { app, report, note } = stage
  const expected = app.writes().map(({ id }) => id)
  report.acknowledged = expected.length
  for (const server of app.servers) {
    const known = new Set(report.lost)
    const deadline = Date.now() + LAG_MS
    const findMissing = async () => {
      const missing = (await app.findMissing(server, expected)).filter((id) => !known.has(id))
      if (Date.now() < deadline) assert.equal(missing.length, 0)
      return missing
    }
    const missing = await eventually(findMissing, { every: 1_000 })
    if (missing.length === 0) continue
    note(`LOST: ${server.name} lacks ${missing.length} rows, first ${missing[0]}`)
    report.lost.push(...missing)
    await saveEvidence(stage, `lost-on-${server.name}`)
  }
  note(`${report.acknowledged} rows acknowledged, ${report.lost.length} lost`)
}

const runRound = async (stage: DatabaseStage, faults: ScheduledFault[]): Promise<void> => {
  const { app, report, note } = stage
  const primary = await app.beginRound()
  report.rounds += 1
  note(`round ${report.rounds}: the primary is on ${primary.name}`)
  for (const { kind } of await injectFaults(stage, faults, [primary, ...app.except(primary)]))
    report.faults[kind] = (report.faults[kind] ?? 0) + 1
  await recover(stage)
  await checkRows(stage)
}

export const soakDatabase = async (options: DatabaseSoakOptions): Promise<DatabaseSoakReport> => {
  const { open, folder, signal } = options
  await rm(folder, { recursive: true, force: true })
  await mkdir(folder, { recursive: true })
  const note = (text: string): void => {
    const line = `${formatTime(Date.now())} ${text}`
    console.log(line)
    appendFileSync(join(folder, 'timeline.txt'), `${line}\n`)
  }
  const report: DatabaseSoakReport = {
    rounds: 0,
    faults: {},
    acknowledged: 0,
    lost: [],
    notRecovered: [],
    recoverySeconds: [],
  }
  const saveReport = () => writeFile(join(folder, 'report.json'), JSON.stringify(report))
  const app = await open()
  discardFailureLogs()
  const stage = { app, note, folder, report }
  try {
    note(`lab ${app.lab.id}`)
    await app.start()
    const deadline = Date.now() + options.minutes * 60_000
    for (const faults of scheduleRounds(options.seed)) {
      if (signal.aborted || Date.now() > deadline) break
      await runRound(stage, faults)
      await saveReport()
    }
  } catch (error) {
    report.failure = describeError(error)
    if (!signal.aborted) await saveEvidence(stage, 'failure')
  } finally {
    await saveReport()
    await app.close()
  }
  return report
}
