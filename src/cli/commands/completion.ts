import { Argument } from 'commander'
import { defineCommand } from '../command.ts'

const SHELLS = ['bash', 'zsh'] as const

type CompletionCommandOptions = { shell: (typeof SHELLS)[number] }

export const completion = defineCommand<CompletionCommandOptions>({
  summary: 'print the completion script for bash or zsh',
  description: 'Completes commands, options and their values, and the names of nodes and children.',
  arguments: [new Argument('<shell>', 'the shell').choices(SHELLS)],
  options: [],
  examples: [
    ['source <(serfnode completion bash)', 'for this shell; put it into ~/.bashrc for every shell'],
    ['source <(serfnode completion zsh)', 'the same for zsh and ~/.zshrc'],
  ],
  runsIn: 'anywhere',
  run: async ({ shell }, { out }) => {
    const completions = await (await import('../completion/spec.ts')).loadCompletions()
    if (shell === 'bash') out.write((await import('../completion/bash.ts')).bashScript(completions))
    else out.write((await import('../completion/zsh.ts')).zshScript(completions))
    return 0
  },
})
