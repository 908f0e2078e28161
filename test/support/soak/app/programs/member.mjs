// A member of a service that replicates nothing. It says when it lives, and what it was told at its start.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { record } from './journal.mjs'

const isFounding = readFileSync('/etc/serfnode/member', 'utf8').includes('SERFNODE_FOUNDING=true')
const details = { member: Number(process.env.SERFNODE_MEMBER_NUMBER), isFounding }

record('member', details)
setInterval(() => record('member', details), 500)
createServer((socket) => socket.destroy()).listen(7000)
// Only `pre_stop` sends this, so it marks a stop that Serfnode has planned.
process.on('SIGUSR2', () => {
  details.leftAt ??= Date.now()
  record('member', details)
})
process.on('SIGTERM', () => process.exit())
