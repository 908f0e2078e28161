import { attachLab } from '../../test/support/lab/lab.ts'
import { sweepLabs } from '../../test/support/lab/sweep.ts'
import { expectArgs, type LabCommand } from './command.ts'

export const down: LabCommand = {
  name: 'down',
  usage: '',
  about: 'remove the lab, and the labs of killed tests',
  run: async (id, args) => {
    expectArgs(0, args)
    const swept = await sweepLabs()
    if (!swept.includes(id)) await (await attachLab(id)).close()
    return 0
  },
}

export const logs: LabCommand = {
  name: 'logs',
  usage: 'FOLDER',
  about: 'save the logs of all engines and containers, in one folder per host',
  run: async (id, args) => {
    const [folder = ''] = expectArgs(1, args)
    await (await attachLab(id)).logs(folder)
    return 0
  },
}
