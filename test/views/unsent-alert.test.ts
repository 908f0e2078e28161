import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toPlainAlerts } from '../../src/dashboard/model/plain-model.ts'
import { describeUnsentAlert } from '../../src/views/text/unsent-alert.ts'

const NTFY = { name: 'ntfy at ntfy.sh', projects: ['shop'] }
const HEARTBEAT = { name: 'heartbeat at example.com', projects: ['blog'] }

describe('an alert that is not sent', () => {
  test('names its project if only others have a receiver, also in the dashboard', () => {
    const alert = { id: '1', summary: '', severity: 'warning', state: 'open', project: 'blog' }
    const receivers = [NTFY, HEARTBEAT]
    const reason = describeUnsentAlert(alert, receivers)
    assert.match(reason, /the project blog has no receiver; add x-serfnode.alerts to its/)
    assert.equal(toPlainAlerts({ alerts: [alert], receivers }).alerts[0]?.unsent, reason)
  })

  test("of a host needs any project's receiver", () => {
    assert.match(describeUnsentAlert({}, [HEARTBEAT]), /no project has a receiver/)
    assert.match(describeUnsentAlert({}, [NTFY]), /^not sent yet/)
  })

  test('blames only a receiver that it was for', () => {
    const failed = { ...NTFY, error: 'it did not answer in time' }
    assert.match(describeUnsentAlert({ project: 'shop' }, [failed]), /its receiver has failed/)
    assert.match(describeUnsentAlert({ project: 'blog' }, [failed]), /blog has no receiver/)
  })
})
