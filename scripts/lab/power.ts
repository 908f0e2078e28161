import { attachLab } from '../../test/support/lab/lab.ts'
import { expectArgs, type LabCommand } from './command.ts'

const onHost = (name: 'kill' | 'stop' | 'boot', about: string): LabCommand => ({
  name,
  usage: 'HOST',
  about,
  run: async (id, args) => {
    const [host = ''] = expectArgs(1, args)
    const lab = await attachLab(id)
    await lab[name](host)
    return 0
  },
})

export const kill = onHost(
  'kill',
  'cut the power: the host goes silent at once and its processes die',
)
export const stop = onHost('stop', 'shut the host down: the engine stops its containers first')
export const boot = onHost(
  'boot',
  'switch the host on, or start its engine if only that has stopped',
)

export const readdress: LabCommand = {
  name: 'readdress',
  usage: 'HOST [ADDRESS]',
  about: 'change the address of a running host, and print it',
  run: async (id, args) => {
    const [host = '', address] = args.length === 2 ? args : expectArgs(1, args)
    console.log(await (await attachLab(id)).readdress(host, address))
    return 0
  },
}
