import { describeError } from '../src/lib/errors.ts'
import { LabError } from '../test/support/lab/errors.ts'
import type { LabCommand } from './lab/command.ts'
import { down, logs } from './lab/down.ts'
import { exec } from './lab/exec.ts'
import { cut, heal, loss, slow, split } from './lab/faults.ts'
import { boot, kill, readdress, stop } from './lab/power.ts'
import { ls, status } from './lab/status.ts'
import { up } from './lab/up.ts'

const COMMANDS: LabCommand[] = [
  up,
  exec,
  status,
  cut,
  split,
  loss,
  slow,
  heal,
  kill,
  stop,
  boot,
  readdress,
  logs,
  down,
  ls,
]
const DEFAULT_LAB = 'hand'

const USAGE = [
  'Runs several Docker hosts on this machine and injects faults. Needs root.',
  '',
  'usage: npm run lab -- [--lab NAME] COMMAND [argument...]',
  '',
  ...COMMANDS.flatMap(({ name, usage, about }) => [
    `  ${`${name} ${usage}`.trim()}`,
    `      ${about}`,
  ]),
  '',
  `Hosts are named h1, h2, ... The default lab is "${DEFAULT_LAB}".`,
].join('\n')

const main = async (argv: string[]): Promise<number> => {
  const args = [...argv]
  let lab = DEFAULT_LAB
  if (args[0] === '--lab') [, lab = ''] = args.splice(0, 2)
  const [name, ...rest] = args
  if (name === undefined || name === 'help' || name === '--help' || name === '-h') {
    console.log(USAGE)
    return name === undefined ? 2 : 0
  }
  const command = COMMANDS.find((candidate) => candidate.name === name)
  if (command === undefined) throw new TypeError(`there is no command ${name}`)
  if (name !== 'exec' && rest.includes('--help')) {
    console.log(`usage: npm run lab -- ${`${name} ${command.usage}`.trim()}\n${command.about}`)
    return 0
  }
  return command.run(lab, rest)
}

const USAGE_CODES = ['bad_name', 'bad_fault', 'unknown_host']

main(process.argv.slice(2)).then(
  (code) => {
    process.exitCode = code
  },
  (error: unknown) => {
    const isUsage =
      error instanceof TypeError || (error instanceof LabError && USAGE_CODES.includes(error.code))
    console.error(describeError(error))
    if (error instanceof TypeError) console.error('npm run lab -- --help shows the commands')
    process.exitCode = isUsage ? 2 : 1
  },
)
