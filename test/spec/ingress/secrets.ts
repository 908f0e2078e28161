import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { createAuthorityPem, createLeafPem } from '../../../src/lib/x509.ts'

/** Of the password `pw`. */
export const HASHES = {
  bcrypt: '$2y$05$abcdefghijklmnopqrstuuHIrMEWpUCQe2YqFR3sXwQ75u4od..9q',
  sha256: '$5$abcdefgh$ijtOJ//yvc/9bq1g0llFn9dB688BwBDRD90DlKKSKE1',
  sha512:
    '$6$rounds=6000$abcdefgh$A83ACoVCcgl/etNkUwxRjVDuxlny38agOzSGshZB7PYcFuYI1GNcjym5ENtBKRAmbUP00/LJbbI5HXYpmC3Kb1',
}

export const ecKey = (namedCurve = 'P-256') => generateKeyPairSync('ec', { namedCurve }).privateKey

const ALWAYS = { notBeforeMs: 0, notAfterMs: Date.UTC(2100, 0) }

/** A certificate, its root and its key, each in PEM. */
export const issue = (
  name: string,
  { key = ecKey(), ...validity }: Partial<typeof ALWAYS> & { key?: KeyObject } = {},
) => {
  const authority = ecKey()
  const leaf = createLeafPem(key, name, authority, { ...ALWAYS, ...validity })
  const root = createAuthorityPem(authority, ['test', 'example.com'], ALWAYS)
  const pem = String(key.export({ format: 'pem', type: 'pkcs8' }))
  return { leaf, root, key: pem, file: `${leaf}${root}${pem}` }
}
