import { resolve } from 'node:path'
import { buildTools } from './tools-image.ts'

/** PostgreSQL, MariaDB and SQLite, from Debian. */
export const DATABASES = 'serfnode-test-databases'

export const buildDatabases = (): Promise<void> =>
  buildTools(DATABASES, resolve(import.meta.dirname, 'databases'))
