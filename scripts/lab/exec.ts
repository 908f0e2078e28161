import { spawn } from 'node:child_process'
import { enterHostArgs } from '../../test/support/lab/engine.ts'
import { attachLab } from '../../test/support/lab/lab.ts'
import { hostEnv } from '../../test/support/lab/programs.ts'
import type { LabCommand } from './command.ts'

export const exec: LabCommand = {
  name: 'exec',
  usage: 'HOST [PROGRAM [argument...]]',
  about: 'run a program or a shell as root on a host, and return its exit code',
  run: async (id, [name, ...line]) => {
    if (name === undefined) throw new TypeError('exec: which host?')
    const lab = await attachLab(id)
    const args = enterHostArgs(await lab.host(name).pid())
    const child = spawn('nsenter', [...args, ...(line.length > 0 ? line : ['sh'])], {
      stdio: 'inherit',
      env: { ...process.env, ...hostEnv(), PS1: `${name}# ` },
    })
    // The terminal also sends Ctrl-C to the program, which decides what to do.
    process.on('SIGINT', () => {})
    return new Promise((resolve, reject) => {
      child.once('error', reject)
      child.once('close', (code, signal) => resolve(code ?? (signal === 'SIGINT' ? 130 : 1)))
    })
  },
}
