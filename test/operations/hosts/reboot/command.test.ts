// Nothing here runs a command: this machine must not reboot.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { hostReboot } from '../../../../src/cli/commands/cluster/host-reboot.ts'
import { listUserLabels } from '../../../../src/connect/clusters/cluster-labels.ts'
import {
  explainRefusal,
  parseBootId,
  readOwnBootId,
} from '../../../../src/operations/hosts/reboot/host-shell.ts'
import { toCommand } from '../../../../src/operations/hosts/reboot/reboot-hosts.ts'
import { REBOOT_LABELS, stoppedLabel } from '../../../../src/spec/settings/reboot-labels.ts'

describe('the command that reboots a host', () => {
  test("is the host's own reboot by default", () => {
    const option = hostReboot.options.find(({ long }) => long === '--command')
    assert.equal(option?.defaultValue, 'reboot')
  })

  test('has failed only if it says so itself, since a shutdown kills it', () => {
    assert.equal(explainRefusal('one\ndenied\n\nexit=1'), 'exited with code 1: denied')
    assert.equal(explainRefusal('\nexit=127'), 'exited with code 127')
    for (const output of ['\nexit=0', '\nexit=143', 'going down', ''])
      assert.equal(explainRefusal(output), undefined)
  })

  test('is part of the advice to repeat', () => {
    const context = { engine: { context: 'shop' } }
    const options = { hosts: [], command: 'reboot', timeout: 1 }
    assert.equal(toCommand(options, context), 'serfnode -c shop host reboot')
    assert.equal(
      toCommand({ ...options, hosts: ['h1'], command: 'sync; go', allowOutage: true }, context),
      "serfnode -c shop host reboot h1 --command 'sync; go' --allow-outage",
    )
  })
})

describe('the id of a boot', () => {
  const KERNEL = '0b5c1f0e-7a52-4a6e-9d35-0c6f1d2e3a4b'

  test("has the kernel's id and the start of PID 1, whatever that is called", async () => {
    const stat = '1 (an) odd name) S 0 1 1 0 -1 4194560 9 8 7 6 5 4 3 2 20 0 1 0 4711 22 33\n'
    assert.equal(parseBootId(`${KERNEL}\n${stat}`), `${KERNEL}/4711`)
    assert.match(`${await readOwnBootId()}`, /^[\da-f-]{36}\/\d+$/)
  })

  test('is not made up from other output', () => {
    for (const text of ['', `${KERNEL}\n`, `${KERNEL}\n1 (init) S 0`])
      assert.equal(parseBootId(text), undefined)
  })
})

test('the progress of a reboot is not listed among the labels of a user', () => {
  const labels = { disk: 'ssd', [REBOOT_LABELS.boot]: 'x', [stoppedLabel('shop/db.1')]: 'true' }
  assert.deepEqual(listUserLabels(labels), ['disk=ssd'])
})
