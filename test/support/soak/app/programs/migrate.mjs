import { record } from './journal.mjs'
import { execute } from './postgres.mjs'

record('migrate')
process.on('SIGTERM', () => process.exit(1))
// No key on the rows: one that is written twice has to show.
await execute(`CREATE TABLE IF NOT EXISTS rows (id text); ${process.env.MIGRATION}`)
