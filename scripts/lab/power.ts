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

export const kill = onHost('kill', 'a power cut: silent at once, all that ran on it is gone')
export const stop = onHost('stop', 'a shutdown: the engine stops its containers first')
export const boot = onHost('boot', 'switch it on, or start its engine when only that has ended')

export const readdress: LabCommand = {
  name: 'readdress',
  usage: 'HOST [ADDRESS]',
  about: 'give the host another address while it runs; prints it',
  run: async (id, args) => {
    const [host = '', address] = args.length === 2 ? args : expectArgs(1, args)
    console.log(await (await attachLab(id)).readdress(host, address))
    return 0
  },
}
