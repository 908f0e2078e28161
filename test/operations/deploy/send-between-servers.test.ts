// The story `hosts/slow-uplink` runs the script with a real engine.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { describe, type TestContext, test } from 'node:test'
import { receiveScript } from '../../../src/operations/deploy/send-between-servers.ts'
import { noSandbox, openSandbox } from '../../support/sandbox.ts'

const HASH = createHash('sha256').update('the image').digest('hex')

/** Resolves to what the engine has loaded, after the script's own output. */
const receive = async (t: TestContext, arrived: string): Promise<string> => {
  const { sh, standIn } = await openSandbox(t)
  await standIn(
    'docker',
    `case $1 in run) printf '${arrived}' ;; load) cat ;; import) wc -c ;; esac`,
  )
  return sh('mkdir -p /var/tmp; sh -c "$1" || true; ls -A /var/tmp', receiveScript(HASH, 9))
}

describe('an image that comes from another server', { skip: noSandbox() }, () => {
  test('is loaded if it has the hash that came over ssh, and leaves no file', async (t) =>
    assert.equal(await receive(t, 'the image'), 'the image'))

  test('is not loaded otherwise', async (t) =>
    assert.equal(await receive(t, 'THE IMAGE'), 'the archive was changed on its way'))
})
