import { readFileIfExists } from '../../lib/files.ts'
import { VERSION } from '../../lib/version.ts'
import { defineCommand, jsonOption } from '../command.ts'

type VersionCommandOptions = { json?: boolean }

/**
 * Reads Serf's version from dpkg's status file, because Debian's `serf version` prints one that is
 * years out of date. Undefined outside the image.
 */
export const serfVersion = (dpkgStatus: string): string | undefined => {
  const paragraph = dpkgStatus.split('\n\n').find((entry) => /^Package: serf$/m.test(entry))
  return /^Version: (\S+)$/m.exec(paragraph ?? '')?.[1]
}

export const version = defineCommand<VersionCommandOptions>({
  summary: 'print the versions of Serfnode, Node.js and Serf',
  arguments: [],
  options: [jsonOption()],
  examples: [
    ['serfnode version', 'this Serfnode'],
    ['docker exec NODE serfnode version --json', 'the versions in a node'],
  ],
  runsIn: 'anywhere',
  run: async ({ json }, { out }) => {
    const serf = serfVersion((await readFileIfExists('/var/lib/dpkg/status')) ?? '')
    const versions = { serfnode: VERSION, node: process.versions.node, ...(serf && { serf }) }
    if (json) out.print(JSON.stringify(versions, null, 2))
    else for (const [name, text] of Object.entries(versions)) out.line(`${name.padEnd(9)}${text}`)
    return 0
  },
})
