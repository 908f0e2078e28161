import { VERSION } from '../../../lib/version.ts'
import { option } from '../../command.ts'
import { COMPOSE_VERSION } from '../../compose/compose-version.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'

type VersionOptions = { short?: boolean; format?: 'pretty' | 'json' }

export const composeVersion = defineComposeCommand<VersionOptions>({
  summary: 'print the version of Compose that Serfnode follows',
  description: "The output has Compose's form, because scripts compare the number.",
  arguments: [],
  options: [
    option('--short', 'print only the number'),
    option('-f, --format <format>', 'the format of the output').choices(['pretty', 'json']),
  ],
  examples: [['serfnode compose version --short', 'the number, for a script']],
  run: async ({ short, format }, { out }) => {
    const version = `v${COMPOSE_VERSION}`
    if (short) out.line(COMPOSE_VERSION)
    else if (format === 'json') out.print(JSON.stringify({ version, serfnode: VERSION }))
    else out.line(`Docker Compose version ${version} (emulated by Serfnode ${VERSION})`)
    return 0
  },
})
