import { basename } from 'node:path'
import { parseArgs } from 'node:util'
import { describeFaults } from '../../test/support/lab/faults.ts'
import { attachLab, type Lab } from '../../test/support/lab/lab.ts'
import { isAlive } from '../../test/support/lab/processes.ts'
import { labFolders, readRecord } from '../../test/support/lab/state.ts'
import { expectArgs, type LabCommand } from './command.ts'

const options = { json: { type: 'boolean' } } as const
const ENGINE_TIMEOUT_MS = 5_000

type HostStatus = {
  name: string
  address: string
  state: 'off' | 'no engine' | 'on'
  /** Running containers. */
  containers: string[]
  faults: string[]
}

const readHostStatus = async (lab: Lab, name: string): Promise<HostStatus> => {
  const host = lab.host(name)
  const faults = describeFaults(await lab.faults(), name)
  const status = { name, address: host.address, containers: [], faults }
  if (!(await host.isOn())) return { ...status, state: 'off' }
  const line = ['docker', 'ps', '--format', '{{.Names}}']
  const { code, stdout } = await host.tryExec(line, { timeoutMs: ENGINE_TIMEOUT_MS })
  if (code !== 0) return { ...status, state: 'no engine' }
  return { ...status, state: 'on', containers: stdout.split('\n').filter(Boolean) }
}

const table = (rows: string[][]): string => {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => row[column]!.length)),
  )
  return rows
    .map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column]!))
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
}

const isJson = (args: string[]): boolean => {
  const { values, positionals } = parseArgs({ args, options, allowPositionals: true })
  expectArgs(0, positionals)
  return values.json ?? false
}

export const status: LabCommand = {
  name: 'status',
  usage: '[--json]',
  about: 'list the hosts with their containers and network faults',
  run: async (id, args) => {
    const json = isJson(args)
    const lab = await attachLab(id)
    const hosts = await Promise.all(lab.hosts.map(({ name }) => readHostStatus(lab, name)))
    if (json) console.log(JSON.stringify({ lab: id, hosts }))
    else {
      const rows = hosts.map(({ name, address, state, containers, faults }) => [
        name,
        address,
        state,
        containers.join(' ') || '-',
        faults.join(', ') || '-',
      ])
      console.log(table([['HOST', 'ADDRESS', 'STATE', 'CONTAINERS', 'FAULTS'], ...rows]))
    }
    return 0
  },
}

export const ls: LabCommand = {
  name: 'ls',
  usage: '[--json]',
  about: 'list all labs on this machine, including those of tests',
  run: async (_, args) => {
    const json = isJson(args)
    const labs = []
    for (const folder of await labFolders()) {
      const record = await readRecord(folder)
      if (record === undefined) continue
      const { id, hosts, owner } = record
      const by = owner === undefined ? 'hand' : (await isAlive(owner)) ? 'test' : 'leftover'
      labs.push({ lab: id, hosts, by, folder: basename(folder) })
    }
    if (json) console.log(JSON.stringify(labs))
    else
      console.log(
        table([
          ['LAB', 'HOSTS', 'BY'],
          ...labs.map((entry) => [entry.lab, `${entry.hosts.length}`, entry.by]),
        ]),
      )
    return 0
  },
}
