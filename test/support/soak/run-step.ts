import { pause } from '../../../src/lib/time.ts'
import { HOST_NODE } from '../../../src/runtime/labels.ts'
import { PATIENCE_MS } from '../eventually.ts'
import { commandOn } from '../lab/command.ts'
import type { LabHost } from '../lab/host.ts'
import { createRandom } from '../random.ts'
import { writeRelease } from './app/install.ts'
import { type Exit, readDataEvents } from './evidence/data-events.ts'
import { listRunning } from './evidence/engines.ts'
import { expectAfter, findWrongExit, type Knowledge, learn } from './expectation.ts'
import type { Expectation } from './invariants/replicas.ts'
import { assertHolds, Violation } from './invariants/violation.ts'
import { type Fault, type Intent, type Scene, type Target, untilShown } from './kinds/kind.ts'
import {
  checkHandler,
  checkHistory,
  checkRows,
  checkTakeover,
  type Observed,
  untilRecovered,
  waitFor,
} from './observer.ts'
import type { Step } from './plan.ts'
import type { StepRecord } from './report.ts'

/** `note` writes a line of the run's timeline. */
export type Stage = Observed & { spare: LabHost; hasStandby: boolean; note(text: string): void }

const CLI_ENV = { HOME: '/srv/home/root', TMPDIR: '/srv' }

const command = async (
  { note, history }: Stage,
  host: LabHost,
  argv: readonly string[],
): Promise<Exit> => {
  note(`${host.name}$ serfnode ${argv.join(' ')}`)
  const beganAt = Date.now()
  const exit = await commandOn(host, argv, CLI_ENV).catch(({ message }) => {
    return { code: null, stdout: '', stderr: message } // the host is off
  })
  note(`${host.name}: ${argv[0]} exited with ${exit.code}\n${exit.stderr}${exit.stdout}`.trim())
  history.dataEvents.push(...readDataEvents(argv, exit, beganAt))
  return exit
}

const findHosts = async ({ hosts }: Stage): Promise<Record<Target, LabHost>> => {
  const running = await listRunning(hosts)
  const hostOf = (wanted: string): LabHost | undefined =>
    hosts.find(({ name }) =>
      running.some(({ host, service }) => host === name && service === wanted),
    )
  const [database = hosts[0], singleton = hosts[0]] = [hostOf('db'), hostOf('singleton')]
  const bystander = hosts.find((host) => host !== database && host !== singleton) ?? hosts[0]
  return { database, singleton, bystander }
}

const createScene = (stage: Stage, step: Step, target: LabHost): Omit<Scene, 'untilTakenOver'> => ({
  lab: stage.lab,
  target,
  role: step.target,
  others: stage.hosts.filter((host) => host !== target) as [LabHost, LabHost],
  spare: stage.spare,
  pick: createRandom(step.seed).pick,
  serfnode: async (host, ...argv) => {
    const exit = await command(stage, host, argv)
    assertHolds({
      'commands end as they should': findWrongExit({ argv, outcome: {} }, exit, false),
    })
    return exit.stdout.trim()
  },
  attempt: (host, ...argv) => command(stage, host, argv),
  until: (find) => waitFor(async () => assertHolds(await find()), stage.signal),
  record: (event) => {
    stage.note(`ledger: ${JSON.stringify(event)}`)
    stage.history.dataEvents.push(event)
  },
  hold: async (ms) => {
    await pause(ms, stage.signal)
    stage.signal.throwIfAborted()
  },
})

/** Waits for the cluster's reaction. Returns when `ps` showed the fault. */
const outlast = async (fault: Fault, scene: Scene): Promise<number | undefined> => {
  const shown = fault.isShown && untilShown(scene, fault.isShown).then(Date.now)
  return (await Promise.all([shown, fault.outlast?.(scene)]))[0]
}

/** Injects the fault, lets it last and ends it. */
const suffer = async (
  stage: Stage,
  step: Step,
  fault: Fault,
  scene: Scene,
): Promise<Pick<StepRecord, 'beganAt' | 'shownAt'>> => {
  if (step.actionIsFirst) await scene.hold(step.gapMs)
  stage.note(`${fault.name} begins, at ${scene.target.name}`)
  const beganAt = Date.now()
  const undo = await fault.inject(scene)
  const shownAt = step.briefMs === undefined ? await outlast(fault, scene) : undefined
  await scene.hold(step.briefMs ?? 0)
  stage.note(`${fault.name} ends`)
  await undo?.()
  return { beganAt, shownAt }
}

const act = async (stage: Stage, step: Step, intent: Intent, caller: LabHost): Promise<Exit> => {
  if (!step.actionIsFirst) await pause(step.gapMs, stage.signal)
  return command(stage, caller, intent.argv)
}

/** Once its fault is over, a command has to end in time. */
const awaitExit = async (exit: Promise<Exit>, { signal }: Stage): Promise<Exit> => {
  const ended = new AbortController()
  const late = pause(PATIENCE_MS, AbortSignal.any([signal, ended.signal])).then(() => undefined)
  const result = await Promise.race([exit, late]).finally(() => ended.abort())
  signal.throwIfAborted()
  if (result) return result
  throw new Violation('commands end as they should', ['the command still runs'])
}

/** Runs one step on a cluster that is well, and waits until it is well again. Throws `Violation`. */
export const runStep = async (
  stage: Stage,
  step: Step,
  knowledge: Knowledge,
): Promise<{ record: StepRecord; knowledge: Knowledge }> => {
  const { fault, action, number } = step
  const { history, signal } = stage
  const roles = await findHosts(stage)
  const base = createScene(stage, step, roles[step.target])
  const { target, others, pick } = base
  const caller = step.isOnTarget ? target : pick(others)
  const intent = action?.intend({ ...knowledge, step: number, host: pick(stage.hosts).name, pick })
  const expect = (hasSucceeded: boolean): Expectation =>
    expectAfter(knowledge.current, intent?.outcome, hasSucceeded)
  const untilTakenOver = () => waitFor(() => checkTakeover(others, expect(false)), signal)

  if (intent?.file) await writeRelease(caller, intent.file, stage.hasStandby)
  await base.serfnode(caller, 'event', 'mark', `${number}`, '--node', HOST_NODE)
  const startedAt = Date.now()
  const freeze = { host: target.name, from: startedAt, to: Infinity }
  if (fault?.freezesTarget) history.freezes.push(freeze)

  const acting = intent && act(stage, step, intent, caller)
  const times = fault
    ? await suffer(stage, step, fault, { ...base, untilTakenOver })
    : { beganAt: startedAt }
  const faultEndedAt = Date.now()
  const exit = acting && (await awaitExit(acting, stage))
  if (intent && exit) {
    assertHolds({ 'commands end as they should': findWrongExit(intent, exit, fault !== undefined) })
    if (intent.file && exit.code === 0) history.succeededReleases.push(intent.file.release)
  }

  await checkHistory(stage)
  const { found, recoveredAt } = await untilRecovered(stage, expect(exit?.code === 0), faultEndedAt)
  freeze.to = recoveredAt
  if (!fault) history.calm.push({ from: startedAt, to: recoveredAt })
  await waitFor(() => checkHandler(stage), signal)
  await checkRows(stage)
  await checkHistory(stage)
  if (intent?.afterwards) await base.serfnode(caller, ...intent.afterwards)

  const hitsDatabase = target === roles.database
  return {
    record: { step, host: target.name, hitsDatabase, ...times, faultEndedAt, recoveredAt },
    knowledge: learn(knowledge, intent?.file, found),
  }
}
