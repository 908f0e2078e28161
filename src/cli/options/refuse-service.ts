import type { Option } from 'commander'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import { mute } from '../../lib/terminal/screen.ts'
import { isSerfnodeImage } from '../../operations/base-image/base-image.ts'
import { LABEL } from '../../runtime/labels.ts'
import { SERVICE_NAME_PATTERN } from '../../spec/service/service-spec.ts'
import type { CommandContext } from '../command.ts'

/** The flags of `compose run` that take a value and that `serfnode run` lacks. */
const COMPOSE_VALUE_FLAGS =
  /^(-[uw]|--(user|workdir|entrypoint|env-from-file|cap-add|cap-drop|pull))$/

/** The first word that is neither an option nor the value of one. */
const firstOperand = (words: readonly string[], options: readonly Option[]): string | undefined => {
  const takesValue = (word = ''): boolean =>
    COMPOSE_VALUE_FLAGS.test(word) ||
    options.some(({ short, long, required }) => required && (short === word || long === word))
  return words.find((word, index) => !word.startsWith('-') && !takesValue(words[index - 1]))
}

/**
 * Throws CommandError `usage` if `serfnode run` names a service of the project in this folder instead
 * of a node image. It sees the raw words, because such a line rarely parses as a node's.
 */
export const refuseServiceAsImage = async (
  options: readonly Option[],
  context: CommandContext,
): Promise<void> => {
  const words = context.argv.slice(1)
  const name = firstOperand(words, options)
  if (!name || !SERVICE_NAME_PATTERN.test(name) || isSerfnodeImage(name)) return
  if (!(await isService(name, context))) return
  // In `run web sh -c true`, the flag of the shell reads as a context that does not exist.
  const docker = await context
    .docker()
    .catch((error: unknown) =>
      isDockerError(error, 'bad-address') ? undefined : Promise.reject(error),
    )
  const image = await docker?.inspectImage(name)
  if (image?.Config.Labels[LABEL.image] !== undefined) return
  throw new CommandError(
    'usage',
    `${name} is a service of this project, and serfnode run starts nodes`,
    {
      hint: [
        {
          text: 'for a one-off container use',
          command: `serfnode compose run --rm ${name} COMMAND`,
          is_local: docker === undefined,
        },
      ],
    },
  )
}

const isService = async (name: string, context: CommandContext): Promise<boolean> => {
  const { findProject } = await import('../../operations/project/find-project.ts')
  const silent = { ...context, err: mute(context.err) }
  // A Compose file that is broken has nothing to do with starting a node.
  const selection = { services: [name], skipsEnvFiles: true }
  return (await findProject({}, silent, selection).catch(() => undefined)) !== undefined
}
