import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { Kv } from '../../cluster/store/kv.ts'
import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import { untilJoined } from '../../events/bus/until-joined.ts'
import {
  createTemplates,
  type ChildTemplate as Template,
} from '../../events/templates/templates.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import { createFeed } from '../../lib/feed.ts'
import type { Logger } from '../../lib/log.ts'
import { pause, untilAborted } from '../../lib/time.ts'
import { inspectChildren } from '../../runtime/children/observe-children.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { Settings, TemplateSettings } from '../../spec/types.ts'
import type { NodeProxy } from '../network/proxy.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'

/** `check`: the new file was refused; `command`: it is in use, but the command after it failed. */
class TemplateError extends SerfnodeError<'check' | 'command'> {}

const COMMAND_MS = 30_000
const SHOWN = 300

type ChildTemplate = TemplateSettings & Template

export type NodeTemplatesOptions = {
  settings: Settings
  boot: BootRecord
  engine: LocalEngine | undefined
  catalog: Catalog
  kv: Kv
  forward: Pick<NodeProxy, 'names' | 'ips' | 'led'>
  /** What is wrong about `topic`; undefined: nothing any more. */
  onProblem(topic: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** The files of the children that are made from templates. */
export const createNodeTemplates = (options: NodeTemplatesOptions) => {
  const { settings, boot, engine, catalog, kv, forward, onProblem, log, signal } = options
  const templates = settings.children.flatMap(({ name, templates }) =>
    templates.map((one): ChildTemplate => ({ ...one, child: name })),
  )

  const run = async (id: string, cmd: readonly string[]): Promise<string | undefined> => {
    if (!engine) return undefined
    const ran = await engine.docker.exec(id, { cmd: [...cmd], timeoutMs: COMMAND_MS, signal })
    if (ran.exitCode === 0) return undefined
    const last = `${ran.stdout}${ran.stderr}`.trim().split('\n').slice(-3).join(' ')
    return `${cmd[0]} exited with code ${ran.exitCode}: ${last.slice(0, SHOWN)}`
  }

  const write = async (id: string, template: ChildTemplate, text: string): Promise<void> => {
    const { path, check } = template
    const fresh = `${path}.serfnode-new`
    await engine?.docker.writeFiles(id, '/', [fileOf(template, text, fresh)])
    if (check) {
      const refusal = await run(
        id,
        check.map((word) => word.replaceAll('{file}', fresh)),
      )
      if (refusal !== undefined) {
        throw new TemplateError('check', `${path} stays as it was: ${refusal}`)
      }
    }
    // By that no reader sees half of it. An image without the program gets it written in place.
    const isMoved = (await run(id, ['mv', '-f', fresh, path])) === undefined
    if (!isMoved) await engine?.docker.writeFiles(id, '/', [fileOf(template, text, path)])
  }

  const runningOf = async (child: string): Promise<string | undefined> => {
    if (!engine) return undefined
    const all = await inspectChildren(engine.docker, engine.inspect.Id)
    return all.find(({ State, Config }) => State.Running && Config.Labels[LABEL.child] === child)
      ?.Id
  }

  const read = async ({ child, path }: ChildTemplate): Promise<string | undefined> => {
    const id = await runningOf(child)
    // What cannot be read, such as in an image without programs, is written anew.
    return id && ((await engine?.docker.readText(id, path).catch(() => '')) ?? '')
  }

  const deliver = async (template: ChildTemplate, text: string): Promise<boolean> => {
    const { child, path, command, signal: sent } = template
    const id = await runningOf(child)
    if (!id || !engine) return false
    const topic = topicOf(template)
    try {
      await write(id, template, text)
      if (sent) await engine.docker.killContainer(id, sent)
      const failure = command && (await run(id, command))
      if (failure) throw new TemplateError('command', `${path} was updated, but ${failure}`)
      log.info({ child, path }, `child ${child}: ${path} was rewritten`)
      onProblem(topic, undefined)
    } catch (error) {
      onProblem(topic, `child ${child}: ${describeError(error)}`)
      if (!(error instanceof TemplateError && error.code === 'command')) throw error
    }
    return true
  }

  const self = {
    name: boot.name,
    role: boot.role,
    address: settings.service_ip ?? boot.serf_ip,
    host: boot.host ?? '',
  }
  // A node that has just started knows nobody yet, and some programs do not start with an empty list.
  const joined = templates.length > 0 ? untilJoined(catalog, signal) : undefined
  const news = createFeed<'news'>({ limit: 1, instead: 'news' })
  const follow = async (changes: AsyncIterable<unknown>): Promise<void> => {
    for await (const _ of changes) news.publish(['news'])
  }
  /** A member that has just come has no address that works before the forwarder knows it. */
  const reached = () => {
    const led = new Set(forward.led().map(({ id }) => id))
    return catalog.snapshot().services.filter(({ id }) => led.has(id))
  }
  const untilReached = async (): Promise<void> => {
    const until = performance.now() + COMMAND_MS
    while (reached().length < catalog.snapshot().services.length && performance.now() < until)
      await pause(50)
  }
  const known = {
    snapshot: () => ({
      ...catalog.snapshot(),
      services: reached(),
      ips: forward.ips(),
      kv: kv.list(),
    }),
    changes: news.read,
  }
  const files = createTemplates({
    templates,
    self,
    catalog: known,
    read,
    deliver,
    log,
    signal,
    onRecovered: (template) => onProblem(topicOf(template), undefined),
  })
  return {
    /** What a child gets before it starts. */
    filesOf: async (child: string): Promise<FileToWrite[]> => {
      await joined?.then(untilReached)
      return (await files.filesOf(child)).map(({ template, text }) =>
        fileOf(template, text, template.path),
      )
    },
    run: async (): Promise<void> => {
      if (templates.length === 0) return untilAborted(signal)
      const others = [catalog, forward.names, kv].map((one) => follow(one.changes(signal)))
      await Promise.all([files.run(), ...others])
    },
  }
}

const topicOf = ({ child, path }: Template): string => `template ${child} ${path}`

const fileOf = (
  { uid, gid, mode }: TemplateSettings,
  content: string,
  path: string,
): FileToWrite => ({
  name: path.replace(/^\/+/, ''),
  content,
  uid,
  gid,
  mode,
})

export type NodeTemplates = ReturnType<typeof createNodeTemplates>
