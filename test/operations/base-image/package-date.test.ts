import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PACKAGES_LABEL } from '../../../src/operations/base-image/build-identity.ts'
import { findPackageDate } from '../../../src/operations/base-image/package-date.ts'

const step = (date: string, CreatedBy: string) => ({ Created: Date.parse(date) / 1000, CreatedBy })
const HISTORY = [
  step('2026-05-01', 'RUN apt-get install curl'),
  step('2026-02-01', '/bin/sh -c apt-get update; apt-get install -y s6 haproxy iptables'),
  step('2026-01-01', 'RUN apt-get install ca-certificates'),
]
const image = (Labels = {}) => ({ Created: '2026-06-01', Config: { Labels } })

test("an image's packages are as old as its label, else its layer with them, else the image", () => {
  const labelled = image({ [PACKAGES_LABEL]: '2026-03-01' })
  assert.equal(findPackageDate(labelled, HISTORY), Date.parse('2026-03-01'))
  assert.equal(findPackageDate(image(), HISTORY), Date.parse('2026-02-01'))
  assert.equal(findPackageDate(image(), []), Date.parse('2026-06-01'))
})
