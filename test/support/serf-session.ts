import { createSerfSession, type SerfSessionOptions } from '../../src/agent/serf/serf-session.ts'
import { recordingLogger } from './recording-logger.ts'

/** A Serf session with inert defaults for every option that is not given. */
export const createTestSession = (
  part: Pick<SerfSessionOptions, 'port' | 'signal'> & Partial<SerfSessionOptions>,
) =>
  createSerfSession({
    authKey: '',
    isAgentRestart: false,
    isFounder: () => false,
    started: () => Date.now() / 1000,
    onConnected: async () => {},
    othersAlive: () => 0,
    joinNow: () => {},
    apply: () => {},
    update: () => {},
    onMessage: () => {},
    onLogLine: () => {},
    onLost: () => {},
    identifyListener: async () => 'serf',
    killSerf: async () => {},
    log: recordingLogger(),
    ...part,
  })

/** A session that runs until it is disposed of, with the names of the events that it receives. */
export const runningSession = (part: Omit<Parameters<typeof createTestSession>[0], 'signal'>) => {
  const ended = new AbortController()
  const heard: string[] = []
  const onMessage: SerfSessionOptions['onMessage'] = ({ name }) => heard.push(name)
  const session = createTestSession({ onMessage, ...part, signal: ended.signal })
  const done = session.run()
  return {
    session,
    heard,
    [Symbol.asyncDispose]: async () => {
      ended.abort()
      await done
    },
  }
}
