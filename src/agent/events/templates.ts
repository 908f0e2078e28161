import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { Kv } from '../../cluster/store/kv.ts'
import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import { untilJoined } from '../../events/bus/until-joined.ts'
import { type ChildTemplate, createTemplates } from '../../events/templates/templates.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import { createNotifier } from '../../lib/feed.ts'
import type { Logger } from '../../lib/log.ts'
import { pause, untilAborted } from '../../lib/time.ts'
import { inspectChildren } from '../../runtime/children/observe-children.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { Settings, TemplateSettings } from '../../spec/types.ts'
import type { NodeProxy } from '../network/proxy.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'

/** `check`: the new file was rejected. `command`: it is installed, but the command after it failed. */
class TemplateError extends SerfnodeError<'check' | 'command'> {}

const COMMAND_TIMEOUT_MS = 30_000
const MAX_OUTPUT_LENGTH = 300

type ConfiguredTemplate = TemplateSettings & ChildTemplate

type NodeTemplatesOptions = {
  settings: Settings
  boot: BootRecord
  engine: LocalEngine | undefined
  catalog: Catalog
  kv: Kv
  proxy: Pick<NodeProxy, 'names' | 'ips' | 'routedServices'>
  /** Called with undefined when the problem with `topic` is resolved. */
  onProblem(topic: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** Renders the children's templates, and installs the files in their containers. */
export const createNodeTemplates = (options: NodeTemplatesOptions) => {
  const { settings, boot, engine, catalog, kv, proxy, onProblem, log, signal } = options
  const templates = settings.children.flatMap(({ name, templates }) =>
    templates.map((template): ConfiguredTemplate => ({ ...template, child: name })),
  )

  /** Runs a command in a container. Returns a description of its failure, if it fails. */
  const exec = async (id: string, cmd: readonly string[]): Promise<string | undefined> => {
    if (!engine) return undefined
    const result = await engine.docker.exec(id, {
      cmd: [...cmd],
      timeoutMs: COMMAND_TIMEOUT_MS,
      signal,
    })
    if (result.exitCode === 0) return undefined
    const lastLines = `${result.stdout}${result.stderr}`.trim().split('\n').slice(-3).join(' ')
    return `${cmd[0]} exited with code ${result.exitCode}: ${lastLines.slice(0, MAX_OUTPUT_LENGTH)}`
  }

  const write = async (id: string, template: ConfiguredTemplate, text: string): Promise<void> => {
    const { path, check } = template
    const tempPath = `${path}.serfnode-new`
    await engine?.docker.writeFiles(id, '/', [toFile(template, text, tempPath)])
    if (check) {
      const failure = await exec(
        id,
        check.map((arg) => arg.replaceAll('{file}', tempPath)),
      )
      if (failure !== undefined) {
        throw new TemplateError('check', `${path} was not updated: ${failure}`)
      }
    }
    // Rename, so that no reader sees a partial file. In an image without `mv`, write in place.
    const isMoved = (await exec(id, ['mv', '-f', tempPath, path])) === undefined
    if (!isMoved) await engine?.docker.writeFiles(id, '/', [toFile(template, text, path)])
  }

  const findRunningContainer = async (child: string): Promise<string | undefined> => {
    if (!engine) return undefined
    const containers = await inspectChildren(engine.docker, engine.inspect.Id)
    return containers.find(
      ({ State, Config }) => State.Running && Config.Labels[LABEL.child] === child,
    )?.Id
  }

  const read = async ({ child, path }: ConfiguredTemplate): Promise<string | undefined> => {
    const id = await findRunningContainer(child)
    // A file that cannot be read, as in an image without binaries, is written again.
    return id && ((await engine?.docker.readText(id, path).catch(() => '')) ?? '')
  }

  const deliver = async (template: ConfiguredTemplate, text: string): Promise<boolean> => {
    const { child, path, command, signal: reloadSignal } = template
    const id = await findRunningContainer(child)
    if (!id || !engine) return false
    const topic = toTopic(template)
    try {
      await write(id, template, text)
      if (reloadSignal) await engine.docker.killContainer(id, reloadSignal)
      const failure = command && (await exec(id, command))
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
  // A node that has just started knows no members, and some programs reject an empty list.
  const joined = templates.length > 0 ? untilJoined(catalog, signal) : undefined
  const { notify, changes } = createNotifier()
  const follow = async (source: AsyncIterable<unknown>): Promise<void> => {
    for await (const _ of source) notify()
  }
  /** A new member has no working address until the proxy has been configured for it. */
  const routedServices = () => {
    const routedIds = new Set(proxy.routedServices().map(({ id }) => id))
    return catalog.snapshot().services.filter(({ id }) => routedIds.has(id))
  }
  const waitUntilRouted = async (): Promise<void> => {
    const deadline = performance.now() + COMMAND_TIMEOUT_MS
    while (
      routedServices().length < catalog.snapshot().services.length &&
      performance.now() < deadline
    )
      await pause(50)
  }
  const templateData = {
    snapshot: () => ({
      ...catalog.snapshot(),
      services: routedServices(),
      ips: proxy.ips(),
      kv: kv.list(),
    }),
    changes,
  }
  const files = createTemplates({
    templates,
    self,
    catalog: templateData,
    read,
    deliver,
    log,
    signal,
    onRecovered: (template) => onProblem(toTopic(template), undefined),
  })
  return {
    /** The files that a child gets before it starts. */
    filesOf: async (child: string): Promise<FileToWrite[]> => {
      await joined?.then(waitUntilRouted)
      return (await files.renderFiles(child)).map(({ template, text }) =>
        toFile(template, text, template.path),
      )
    },
    run: async (): Promise<void> => {
      if (templates.length === 0) return untilAborted(signal)
      const following = [catalog, proxy.names, kv].map((source) => follow(source.changes(signal)))
      await Promise.all([files.run(), ...following])
    },
  }
}

const toTopic = ({ child, path }: ChildTemplate): string => `template ${child} ${path}`

const toFile = (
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
