import { restyle } from '../../../lib/terminal/screen.ts'
import { type RunOptions, runOneOff } from '../../../operations/one-off/run-one-off.ts'
import { requireProject } from '../../../operations/project/find-project.ts'
import { argument, listOption, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { allowEmptyOption, idleYesOption, imageOptions } from '../../options/up.ts'

type RunCommandOptions = RunOptions & { quiet?: boolean }

export const composeRun = defineComposeCommand<RunCommandOptions>({
  summary: 'run a command in a new container of a service',
  description:
    "Starts the service's dependencies, then a one-off container with its settings on the host that has its volumes, and exits with the command's code. The container gets none of the service's connections. See docs/reference/lifecycle.md.",
  arguments: [
    argument('<service>', 'a service of the file'),
    argument('[command...]', "the command with its arguments; default: the service's"),
  ],
  options: [
    option('--rm', 'remove the container when it exits, or when this command is killed'),
    option('-d, --detach', 'start it in the background, and print its id'),
    option('--no-deps', 'do not start the dependencies'),
    option('--name <name>', "the container's name"),
    option('--entrypoint <command>', 'in place of the entrypoint of the service'),
    listOption('-e, --env <variable>', 'set NAME=VALUE, or pass on NAME (may be repeated)'),
    listOption('--env-from-file <file>', 'set the variables of a file (may be repeated)'),
    option('-u, --user <user>', 'run it as this user'),
    option('-w, --workdir <dir>', 'run it in this folder'),
    listOption('-v, --volume <mount>', 'also mount SOURCE:TARGET (may be repeated)'),
    listOption('-l, --label <label>', 'add the label KEY=VALUE (may be repeated)'),
    listOption('-p, --publish <ports>', 'publish a port on its host (may be repeated)'),
    option('-P, --service-ports', "publish the service's ports on its host"),
    option('--use-aliases', "answer to the service's names on its host"),
    listOption('--cap-add <capability>', 'add a Linux capability (may be repeated)'),
    listOption('--cap-drop <capability>', 'drop a Linux capability (may be repeated)'),
    option('-i, --interactive', 'pass on stdin, which is the default'),
    option('--no-interactive', 'do not pass on stdin'),
    option('-t, --tty', 'allocate a TTY, which is the default on a terminal'),
    option('-T, --no-tty', 'do not allocate a TTY'),
    ...imageOptions(),
    allowEmptyOption(),
    idleYesOption(),
    option('-q, --quiet', 'do not show progress'),
    option('--remove-orphans', 'remove exited one-off containers, and services not in the file'),
  ],
  flagAliases: { '--volumes': '--volume', '--labels': '--label', '--no-TTY': '--no-tty' },
  examples: [
    ['serfnode compose run --rm web ./manage.py migrate', 'a command beside the database'],
    ['serfnode compose run --rm -T db psql -h db < dump.sql', 'with standard input'],
  ],
  passThrough: true,
  run: async ({ quiet, ...options }, outer) => {
    const context = quiet ? { ...outer, err: restyle(outer.err, { hidesProgress: true }) } : outer
    const project = await requireProject(options, context, 'compose run', {
      services: [options.service],
      runsEnvCommand: true,
    })
    const overrides = quiet && { quietBuild: true, quietPull: true }
    return runOneOff(project, { ...options, ...overrides }, context)
  },
})
