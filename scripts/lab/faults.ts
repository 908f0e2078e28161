import { parseArgs } from 'node:util'
import type { LinkCut } from '../../test/support/lab/faults.ts'
import { attachLab } from '../../test/support/lab/lab.ts'
import { slowUplink } from '../../test/support/lab/slow-links.ts'
import { expectArgs, type LabCommand, parseHostList } from './command.ts'

const options = {
  how: { type: 'string' },
  from: { type: 'string' },
  to: { type: 'string' },
} as const

type CutFlags = { [Name in keyof typeof options]?: string | undefined }

const parseCut = (host: string, { how, from, to }: CutFlags): LinkCut => {
  const kind = how ?? (from !== undefined ? 'input' : to !== undefined ? 'output' : 'link')
  if (from !== undefined && kind !== 'input') throw new TypeError('--from goes with --how input')
  if (to !== undefined && kind !== 'output') throw new TypeError('--to goes with --how output')
  if (kind === 'link') return { host, how: kind }
  if (kind === 'input') return { host, how: kind, ...(from && { from: parseHostList(from) }) }
  if (kind === 'output') return { host, how: kind, ...(to && { to: parseHostList(to) }) }
  throw new TypeError(`--how ${kind}: input, output or link are possible`)
}

export const cut: LabCommand = {
  name: 'cut',
  usage: 'HOST [--how link|input|output] [--from HOSTS | --to HOSTS]',
  about: 'take its link down, or drop its incoming or outgoing packets (for some hosts or all)',
  run: async (id, args) => {
    const { values, positionals } = parseArgs({ args, options, allowPositionals: true })
    const [host = ''] = expectArgs(1, positionals)
    await (await attachLab(id)).cut(parseCut(host, values))
    return 0
  },
}

export const split: LabCommand = {
  name: 'split',
  usage: 'HOSTS HOSTS',
  about: 'partition the network: split h1,h2 h3',
  run: async (id, args) => {
    const [left, right] = expectArgs(2, args).map(parseHostList)
    await (await attachLab(id)).split(left ?? [], right ?? [])
    return 0
  },
}

export const loss: LabCommand = {
  name: 'loss',
  usage: 'PERCENT [HOST]',
  about: 'drop a percentage of incoming packets, on one host or all; 0 turns it off',
  run: async (id, args) => {
    const [text = '', host] = args.length === 2 ? args : expectArgs(1, args)
    const percent = text === '' ? Number.NaN : Number(text)
    await (await attachLab(id)).loss(percent, host)
    return 0
  },
}

export const slow: LabCommand = {
  name: 'slow',
  usage: 'HOST',
  about: 'give one host a link of 10 Mbit/s with round trips of 50 ms; heal does not undo it',
  run: async (id, args) => {
    const [host = ''] = expectArgs(1, args)
    const lab = await attachLab(id)
    await slowUplink(lab, lab.host(host))
    return 0
  },
}

export const heal: LabCommand = {
  name: 'heal',
  usage: '[HOST]',
  about: 'remove cuts and loss, from one host or all',
  run: async (id, args) => {
    const [host] = args.length === 0 ? [] : expectArgs(1, args)
    await (await attachLab(id)).heal(host)
    return 0
  },
}
