import { join } from 'node:path'
import { buildDatabases, DATABASES } from '../databases.ts'
import { buildTools } from '../tools-image.ts'

/** The lab reaches no registry. These images from Debian's packages take the names that the shop uses. */
export const STAND_INS = {
  'serfnode-test-nginx': ['nginx', 'nginx:1.28'],
  'serfnode-test-python': ['python:3.13-slim'],
  'serfnode-test-debian': ['debian:trixie-slim'],
  [DATABASES]: ['postgres:17'],
}

/** Returns the name of the image. */
export const buildStandIn = async (name: 'nginx' | 'python' | 'debian'): Promise<string> => {
  const image = `serfnode-test-${name}`
  await buildTools(image, join(import.meta.dirname, name))
  return image
}

export const buildStandIns = async (): Promise<void> => {
  await Promise.all([
    buildStandIn('nginx'),
    buildStandIn('python'),
    buildStandIn('debian'),
    buildDatabases(),
  ])
}
