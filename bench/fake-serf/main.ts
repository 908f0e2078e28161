import { readFileSync } from 'node:fs'
import { serveControl } from './control.ts'
import { startFakeSerf } from './serf.ts'

// Replaces /usr/bin/serf in a node: `serf agent -config-file=FILE`.
const file = process.argv.find((argument) => argument.startsWith('-config-file='))
if (process.argv[2] !== 'agent' || file === undefined) {
  console.error('usage of the fake Serf: serf agent -config-file=FILE')
  process.exit(1)
}
const config = JSON.parse(readFileSync(file.slice('-config-file='.length), 'utf8'))
serveControl('/bench/control.sock', startFakeSerf(config))
process.on('SIGTERM', () => process.exit(0))
