// Installs a rendered template in a running container, and makes its program read it.
import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { ChildTemplate } from '../../events/templates/templates.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { TemplateSettings } from '../../spec/types.ts'

/** `check`: the new file was rejected. `command`: it is installed, but the command after it failed. */
class TemplateError extends SerfnodeError<'check' | 'command'> {}

const COMMAND_TIMEOUT_MS = 30_000
const MAX_OUTPUT_LENGTH = 300

export type ConfiguredTemplate = TemplateSettings & ChildTemplate

type TemplateDeliveryOptions = {
  docker: Pick<Docker, 'exec' | 'writeFiles' | 'readText' | 'killContainer'>
  /** What the containers are, for messages. */
  kind: 'child' | 'replica'
  /** The id of the container, if it is running. */
  findContainer(child: string): Promise<string | undefined>
  /** Called with undefined when the problem with `topic` is resolved. */
  onProblem(topic: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

export const createTemplateDelivery = (options: TemplateDeliveryOptions) => {
  const { docker, kind, findContainer, onProblem, log, signal } = options

  /** Runs a command in a container. Returns a description of its failure, if it fails. */
  const exec = async (id: string, cmd: readonly string[]): Promise<string | undefined> => {
    const result = await docker.exec(id, { cmd: [...cmd], timeoutMs: COMMAND_TIMEOUT_MS, signal })
    if (result.exitCode === 0) return undefined
    const lastLines = `${result.stdout}${result.stderr}`.trim().split('\n').slice(-3).join(' ')
    return `${cmd[0]} exited with code ${result.exitCode}: ${lastLines.slice(0, MAX_OUTPUT_LENGTH)}`
  }

  const write = async (id: string, template: ConfiguredTemplate, text: string): Promise<void> => {
    const { path, check } = template
    const tempPath = `${path}.serfnode-new`
    await docker.writeFiles(id, '/', [toFile(template, text, tempPath)])
    const failure =
      check &&
      (await exec(
        id,
        check.map((arg) => arg.replaceAll('{file}', tempPath)),
      ))
    if (failure) {
      // A program that reads its whole folder must not find it.
      await exec(id, ['rm', '-f', tempPath])
      throw new TemplateError('check', `${path} was not updated: ${failure}`)
    }
    // Rename, so that no reader sees a partial file. In an image without `mv`, write in place.
    const isMoved = (await exec(id, ['mv', '-f', tempPath, path])) === undefined
    if (!isMoved) await docker.writeFiles(id, '/', [toFile(template, text, path)])
  }

  const onRecovered = (template: ChildTemplate): void => onProblem(toTopic(template), undefined)

  return {
    read: async ({ child, path }: ConfiguredTemplate): Promise<string | undefined> => {
      const id = await findContainer(child)
      // A file that cannot be read, as in an image without binaries, is written again.
      return id && ((await docker.readText(id, path).catch(() => '')) ?? '')
    },
    deliver: async (template: ConfiguredTemplate, text: string): Promise<boolean> => {
      const { child, path, command, signal: reloadSignal } = template
      const id = await findContainer(child)
      if (!id) return false
      try {
        await write(id, template, text)
        if (reloadSignal) await docker.killContainer(id, reloadSignal)
        const failure = command && (await exec(id, command))
        if (failure) throw new TemplateError('command', `${path} was updated, but ${failure}`)
        log.info({ child, path }, `${kind} ${child}: ${path} was rewritten`)
        onRecovered(template)
      } catch (error) {
        if (!signal.aborted)
          onProblem(toTopic(template), `${kind} ${child}: ${describeError(error)}`)
        if (!(error instanceof TemplateError && error.code === 'command')) throw error
      }
      return true
    },
    onRecovered,
  }
}

/** Delivers a text that is rendered already. Resolves to undefined, or to why that has failed. */
export const deliverFile = async (
  { Id, Name }: { Id: string; Name: string },
  file: Omit<TemplateSettings, 'every'>,
  options: Pick<TemplateDeliveryOptions, 'docker' | 'log' | 'signal'>,
): Promise<string | undefined> => {
  let outcome: string | undefined = 'the node is stopping'
  const { deliver } = createTemplateDelivery({
    ...options,
    kind: 'replica',
    findContainer: async () => Id,
    onProblem: (_, problem) => {
      outcome = problem
    },
  })
  return deliver({ ...file, child: Name.slice(1), every: 0 }, file.text).then(
    () => outcome,
    describeError,
  )
}

const toTopic = ({ child, path }: ChildTemplate): string => `template ${child} ${path}`

export const toFile = (
  { uid, gid, mode, path: target }: TemplateSettings,
  content: string,
  path = target,
): FileToWrite => ({ name: path.replace(/^\/+/, ''), content, uid, gid, mode })
