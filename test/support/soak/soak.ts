// The soak test: an app on three hosts of the lab goes through a plan of faults and user actions.
// docs/internals/soak-test.md describes its use.
import { appendFileSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CACHE } from '../../../scripts/setup/paths.ts'
import { describeError } from '../../../src/lib/errors.ts'
import { openLab } from '../lab/lab.ts'
import { run } from '../lab/shop.ts'
import { WEB_REPLICAS } from './app/compose-file.ts'
import { buildImages, FIRST_RELEASE, installApp } from './app/install.ts'
import { createContainerLogs } from './evidence/container-logs.ts'
import { measureResources } from './evidence/resources.ts'
import { recordWrites } from './evidence/writes.ts'
import type { Knowledge } from './expectation.ts'
import { findGrowth, listTrends, type Sample } from './invariants/growth.ts'
import { expectExactly } from './invariants/replicas.ts'
import { findLostRequests } from './invariants/requests.ts'
import { assertHolds, formatTime, Violation } from './invariants/violation.ts'
import { untilRecovered } from './observer.ts'
import { describeStep, formatSeconds, type Step } from './plan.ts'
import { measureOutage, type Report, type StepRecord, summarizeKinds } from './report.ts'
import { runStep, type Stage } from './run-step.ts'

export type SoakOptions = {
  seed: number
  /** No step begins after this time. */
  minutes: number
  steps: readonly Step[]
  print(line: string): void
  /** Ends the run early, with a report of the steps so far. */
  signal: AbortSignal
}

/** Gets the report, the timeline, and after a failure the logs. The next run with this seed replaces it. */
export const soakFolder = (seed: number): string => join(CACHE, 'soak', `${seed}`)

type Progress = { position: string; records: StepRecord[]; samples: Sample[] }

const sample = async ({ hosts }: Stage): Promise<Sample> => {
  const entries = hosts.map(async (host) => [host.name, await measureResources(host)])
  return Object.fromEntries(await Promise.all(entries))
}

const runPlan = async (stage: Stage, options: SoakOptions, progress: Progress): Promise<void> => {
  const current = { ...FIRST_RELEASE, replicas: WEB_REPLICAS }
  let knowledge: Knowledge = { current, previous: undefined, builds: [current.build] }
  await untilRecovered(stage, expectExactly(current), 0)

  const deadline = performance.now() + options.minutes * 60_000
  for (const step of options.steps) {
    if (performance.now() > deadline) break
    progress.position = describeStep(step)
    stage.note(progress.position)
    options.print(`${formatTime(Date.now()).slice(0, 8)} ${progress.position}`)
    const { record, knowledge: learned } = await runStep(stage, step, knowledge)
    knowledge = learned
    progress.records.push(record)
    progress.samples.push(await sample(stage))
    const period = { from: record.beganAt, to: record.recoveredAt }
    for (const line of findLostRequests(stage.history.writes, [period])) stage.note(line)
    stage.note(`recovered: ${JSON.stringify([learned.current, progress.samples.at(-1)])}`)
    const outage = formatSeconds(measureOutage(record, stage.history.writes))
    const recovery = formatSeconds(record.recoveredAt - record.faultEndedAt)
    options.print(`         ${record.host}: service back after ${outage}, recovered in ${recovery}`)
  }
  progress.position = 'after the last step'
  assertHolds({
    'memory, descriptors and disk stay flat': findGrowth(progress.samples),
  })
}

const saveEvidence = async (
  { lab, hosts, logs, history }: Stage,
  folder: string,
): Promise<void> => {
  const states = hosts.map(async (host) => {
    const docker = host.exec(['docker', 'ps', '-a'], { timeoutMs: 10_000 })
    // A hung engine lets the CLI wait for its own deadline at most.
    const outputs = [docker, run(host, 'ps'), run(host, 'ps', '--services', '--json')]
    const texts = await Promise.all(outputs.map((output) => output.catch(describeError)))
    await writeFile(join(folder, `${host.name}.txt`), texts.join('\n\n'))
  })
  await Promise.all(states)
  await logs.save(join(folder, 'all-containers'))
  await lab.logs(join(folder, 'hosts'))
  const writes = history.writes.map((write) => `${JSON.stringify(write)}\n`)
  await writeFile(join(folder, 'writes.jsonl'), writes.join(''))
}

const describeFailure = (error: unknown, step: string): Report['failure'] => ({
  step,
  invariant: error instanceof Violation ? error.invariant : 'the step can be carried out',
  detail: describeError(error),
})

/** A broken invariant ends the run, and is the report's `failure`. */
export const soak = async (options: SoakOptions): Promise<Report> => {
  const { seed, signal } = options
  const folder = soakFolder(seed)
  await rm(folder, { recursive: true, force: true })
  await mkdir(folder, { recursive: true })
  const lab = await openLab({ hosts: 4, images: await buildImages() })
  const ended = new AbortController()
  const stage: Stage = {
    lab,
    hosts: [lab.host('h1'), lab.host('h2'), lab.host('h3')],
    spare: lab.host('h4'),
    hasStandby: options.steps.some(({ fault }) => fault?.needsStandby),
    logs: createContainerLogs(lab),
    history: {
      writes: [],
      calm: [],
      freezes: [],
      dataEvents: [],
      succeededReleases: [FIRST_RELEASE.release],
    },
    signal: AbortSignal.any([signal, ended.signal]),
    note: (text) =>
      appendFileSync(join(folder, 'timeline.txt'), `${formatTime(Date.now())} ${text}\n`),
  }
  const { writes } = stage.history
  const recorders = [stage.logs.follow(ended.signal)]
  const progress: Progress = { position: 'the installation', records: [], samples: [] }
  let failure: Report['failure']
  try {
    stage.note(progress.position)
    await lab.kill(stage.spare.name)
    await installApp(stage.hosts, stage.hasStandby)
    recorders.push(...stage.hosts.map((host) => recordWrites(host, writes, ended.signal)))
    await runPlan(stage, options, progress)
  } catch (error) {
    if (!signal.aborted) {
      failure = describeFailure(error, progress.position)
      await saveEvidence(stage, folder)
    }
  } finally {
    ended.abort()
    await lab.close()
    await Promise.all(recorders)
  }
  const failed = writes.filter(({ error }) => error !== undefined).length
  const report: Report = {
    seed,
    steps: progress.records.length,
    rows: { acknowledged: writes.length - failed, failed },
    kinds: summarizeKinds(progress.records, writes),
    trends: listTrends(progress.samples),
    ...(failure && { failure }),
    ...(signal.aborted && { isInterrupted: true }),
  }
  await writeFile(join(folder, 'report.json'), JSON.stringify(report, null, 2))
  return report
}
