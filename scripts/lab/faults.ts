import { parseArgs } from 'node:util'
import type { LinkCut } from '../../test/support/lab/faults.ts'
import { attachLab } from '../../test/support/lab/lab.ts'
import { expectArgs, type LabCommand, parseHostList } from './command.ts'

const options = {
  how: { type: 'string' },
  from: { type: 'string' },
  to: { type: 'string' },
} as const

type Options = { [Name in keyof typeof options]?: string | undefined }

const cutOf = (host: string, { how, from, to }: Options): LinkCut => {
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
  about: 'its card is down; or it does not hear others, or cannot send to them (h1,h2 or all)',
  run: async (id, args) => {
    const { values, positionals } = parseArgs({ args, options, allowPositionals: true })
    const [host = ''] = expectArgs(1, positionals)
    await (await attachLab(id)).cut(cutOf(host, values))
    return 0
  },
}

export const split: LabCommand = {
  name: 'split',
  usage: 'HOSTS HOSTS',
  about: 'neither side hears the other: split h1,h2 h3',
  run: async (id, args) => {
    const [one, other] = expectArgs(2, args).map(parseHostList)
    await (await attachLab(id)).split(one ?? [], other ?? [])
    return 0
  },
}

export const loss: LabCommand = {
  name: 'loss',
  usage: 'PERCENT [HOST]',
  about: 'a share of what comes in is lost, on one host or on all; 0 ends it',
  run: async (id, args) => {
    const [text = '', host] = args.length === 2 ? args : expectArgs(1, args)
    const percent = text === '' ? Number.NaN : Number(text)
    await (await attachLab(id)).loss(percent, host)
    return 0
  },
}

export const heal: LabCommand = {
  name: 'heal',
  usage: '[HOST]',
  about: 'take back cuts and loss, of one host or of all',
  run: async (id, args) => {
    const [host] = args.length === 0 ? [] : expectArgs(1, args)
    await (await attachLab(id)).heal(host)
    return 0
  },
}
