// An `ssh` on the PATH whose machines are stocked engines on loopback. It runs no remote command.
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { Server } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'

const SCRIPT = `#!/bin/bash
cd "\${0%/*}"
options=" $* "
[[ $options == *' -O '* || $options == *' -G '* ]] && exit
while [ "$1" != -- ]; do shift; done
[ -f "$2.port" ] || { echo "ssh: connect to host $2 port 22: Connection refused" >&2; exit 255; }
case $3 in
'') echo "$options" >>logins ;;
sh) while read -r _; do :; done; cat "$2.facts" ;;
*) read -r port <"$2.port"; exec 3<>"/dev/tcp/127.0.0.1/$port"; cat <&0 >&3 2>&- & exec cat <&3 ;;
esac
`

export const installFakeSsh = (t: TestContext) => {
  const folder = mkdtempSync(join(tmpdir(), 'fake-ssh-'))
  const path = process.env['PATH']
  writeFileSync(join(folder, 'ssh'), SCRIPT, { mode: 0o755 })
  writeFileSync(join(folder, 'logins'), '')
  process.env['PATH'] = `${folder}:${path}`
  t.after(() => {
    process.env['PATH'] = path
    rmSync(folder, { recursive: true })
  })
  return {
    /** `facts` is what any script prints there. */
    async addMachine(address: string, engine: Server, facts = ''): Promise<void> {
      const server = createServer((socket) => {
        t.after(() => socket.destroy())
        engine.emit('connection', socket.setNoDelay())
      })
      await once(server.listen(0, '127.0.0.1'), 'listening')
      t.after(() => void server.close())
      writeFileSync(join(folder, `${address}.port`), `${(server.address() as AddressInfo).port}\n`)
      writeFileSync(join(folder, `${address}.facts`), facts)
    },
    /** The addresses, in order. */
    logins: (): string[] =>
      readFileSync(join(folder, 'logins'), 'utf8').match(/(?<=-- )\S+/g) ?? [],
  }
}
