import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createSelfSignedPem } from '../../../src/lib/x509.ts'
import { type SettingsView, selectStatuses } from '../../../src/operations/hosts/host-settings.ts'
import { loadIngressChanges } from '../../../src/operations/hosts/ingress-settings.ts'

test('acme_ca sends the certificates of its file, and never a key', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'acme-ca-'))
  t.after(() => rm(dir, { recursive: true }))
  const load = async (content: string) => {
    await writeFile(join(dir, 'ca.pem'), content)
    return (await loadIngressChanges({ acme_ca: 'ca.pem' }, dir))['acme_ca'] ?? ''
  }
  await assert.rejects(loadIngressChanges({ acme_ca: 'ca.pem' }, dir), /acme_ca: read /)
  const pem = createSelfSignedPem(generateKeyPairSync('ed25519').privateKey, 'ca', Buffer.of(1))
  assert.match(await load(pem), /^-+BEGIN CERTIFICATE-+[^-]+-+END CERTIFICATE-+$/)
  await assert.rejects(load('hello'), /has no certificate/)
  await assert.rejects(load(pem.repeat(100)), /exceed 16 KiB/)
  await assert.rejects(loadIngressChanges({ acme_ca: pem }, dir), /not the content of a file$/)
})

test('host set answers for the settings that it was given, and only for those in use', () => {
  const applied = { name: 'h1', state: 'applied' as const, problems: [] }
  const pending = { ...applied, state: 'pending' as const }
  const withoutRoute: SettingsView = { settings: {}, hosts: [applied] }
  assert.deepEqual(selectStatuses(withoutRoute, ['ingress_ports']), [])
  const floating_hosts = [{ ...applied, problems: ['no LAN'] }]
  const view = {
    ...withoutRoute,
    ingress: { hosts: [pending], floating_hosts, floating_holders: [] },
  }
  assert.deepEqual(selectStatuses(view, ['acme_email']), [])
  assert.deepEqual(selectStatuses(view, ['log_level']), [applied])
  assert.deepEqual(selectStatuses(view, ['log_level', 'ingress_ports']), [pending])
  assert.deepEqual(selectStatuses(view, ['floating_address']), [
    { ...pending, problems: ['no LAN'] },
  ])
})
