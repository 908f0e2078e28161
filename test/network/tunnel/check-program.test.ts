import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { describe, type TestContext, test } from 'node:test'
import { CHECK_PROGRAM } from '../../../src/network/tunnel/check-session.ts'
import { WIREGUARD_PORT } from '../../../src/network/tunnel/wireguard-config.ts'

/** A network of its own, which has only loopback and allows raw sockets. */
const ISOLATED = ['-rn', 'sh', '-ec', 'ip link set lo up; exec perl -e "$0" "$@"']
const skip = spawnSync('unshare', [...ISOLATED, '1']).status !== 0 && 'needs unshare, ip and perl'
const SILENT = '192.0.2.1'

const start = (context: TestContext) => {
  const program = spawn('unshare', [...ISOLATED, CHECK_PROGRAM, `${WIREGUARD_PORT}`])
  context.after(() => program.kill())
  const lines = createInterface(program.stdout)[Symbol.asyncIterator]()
  return { program, next: async (): Promise<string> => (await lines.next()).value }
}

describe('the program that checks a tunnel', { skip }, () => {
  test('answers a ping while another one waits, and starts no process for them', async (context) => {
    const { program, next } = start(context)
    program.stdin.write(`1 ping 28 6 ${SILENT}\n2 ping 464 1 ${SILENT} 127.0.0.1\n3 ping 28`)
    assert.equal(await next(), '2 yes')
    assert.equal(readFileSync(`/proc/${program.pid}/task/${program.pid}/children`, 'utf8'), '')
    program.stdin.end(' 6 127.0.0.1\n')
    assert.deepEqual([await next(), await next(), await next()], ['3 yes', '1 no', undefined])
  })

  test('goes on after a request that fails', async (context) => {
    const { program, next } = start(context)
    for (const request of ['unknown', 'ping 28 6 nonsense', `send ${SILENT} 7840 00 0 127.0.0.1`]) {
      program.stdin.write(`1 ${request}\n`)
      assert.equal(await next(), '1 error', request)
    }
    program.stdin.write('2 ping 28 6 127.0.0.1\n')
    assert.equal(await next(), '2 yes')
  })

  test("tells WireGuard's data over UDP from the answer to the ping after a trial", async (context) => {
    const { program, next } = start(context)
    // On loopback, the datagram itself is what returns from the peer's address.
    program.stdin.write('1 send 127.0.0.1 7840 04000000 0 127.0.0.1\n')
    assert.equal(await next(), '1 udp')
    program.stdin.write('2 send 127.0.0.1 7840 04000000 4 127.0.0.1\n')
    assert.equal(await next(), '2 yes')
  })
})
