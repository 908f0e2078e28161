import { record } from './journal.mjs'

record('singleton')
setInterval(() => record('singleton'), 500)
process.on('SIGTERM', () => process.exit())
