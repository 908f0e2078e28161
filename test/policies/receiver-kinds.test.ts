// Follows each kind of receiver from the Compose file to its request, so that half of one fails.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { formatAlert, toTestPayload } from '../../src/policies/alerts/format-alert.ts'
import { toAlertSettings } from '../../src/spec/compose/policies.ts'
import { ALERT_FORMATS, type AlertFormat } from '../../src/spec/service/policies.ts'
import { listVersionedKeys } from '../../src/spec/versions/versioned-keys.ts'
import { loadProject } from '../spec/compose/load-project.ts'

/** The body of the test message. */
const SAMPLES: Record<AlertFormat, RegExp> = {
  webhook: /^{"status":"test",/,
  ntfy: /^alerts from Serfnode arrive here\n/,
  slack: /^{"text":"\[test\] alerts from Serfnode arrive here/,
}

/** This list grows only when the floor rises. */
const KINDS_AT_FLOOR = ['webhook', 'ntfy', 'slack']

const RECEIVER_URL = 'https://hooks.example.com/a'

const readSettings = async (format: AlertFormat) => {
  const file = `x-serfnode: { alerts: { ${format}: "${RECEIVER_URL}" } }\nservices: { web: { image: app } }`
  return { handlers: [], alerts: toAlertSettings(await loadProject(file)) }
}

for (const format of ALERT_FORMATS) {
  describe(`the receiver ${format}`, () => {
    test('is read from a Compose file, and gets a request in its own format', async () => {
      const { alerts } = await readSettings(format)
      assert.deepEqual(alerts.destinations, [{ format, url: RECEIVER_URL }])
      const payload = toTestPayload({ cluster: 'shop', sender: 'h1' }, 0)
      assert.match(formatAlert(format, payload).body, SAMPLES[format])
    })

    test('has a line in versioned-keys.ts if it is newer than the floor', async () => {
      const settings = await readSettings(format)
      const withWebhook = await readSettings('webhook')
      const hasLine = listVersionedKeys().some(
        ([, { inProject }]) => inProject?.(settings) && !inProject(withWebhook),
      )
      assert.ok(hasLine || KINDS_AT_FLOOR.includes(format))
    })
  })
}
