// The program of the helper containers in `helper.ts`. It prints one line.

import { dial, listen } from './dial.ts'
import { readHostNetwork } from './host-network.ts'

const main = async ([command, argument = '']: readonly string[]): Promise<unknown> => {
  const request = JSON.parse(argument)
  if (command === 'listen') return listen(request)
  return command === 'dial' ? dial(request) : readHostNetwork(request)
}

main(process.argv.slice(2)).then(
  (result) => process.stdout.write(`${JSON.stringify(result)}\n`),
  (error: unknown) => process.stdout.write(`${error}\n`),
)
