import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type AppFacts,
  diagnoseUrl,
  MAX_REDIRECTS,
  needsAppFacts,
} from '../../../src/operations/routes/diagnose-url.ts'
import { warnOfPlainPorts } from '../../../src/operations/routes/plain-ports.ts'
import type { Route } from '../../../src/spec/ingress/routes.ts'
import type { PublishedPort } from '../../../src/spec/service/networking.ts'
import { on } from '../../scheduler/addresses/fixtures.ts'

const ROUTE: Route = { scheme: 'https', name: 'a.test', path: '', port: 3000 }
const at = (path: string) => new URL(path, 'https://a.test')

/** An answer is a status, or the target of a redirect. The result starts with `!` if the URL cannot work. */
const diagnose = (
  keys: Partial<Route>,
  steps: (number | string | undefined)[],
  app: AppFacts = {},
) => {
  const route = { ...ROUTE, ...keys, project: 'shop', service: 'web' }
  const answers = steps.map((step, index) => ({
    url: at(String(steps[index - 1] ?? route.path)),
    ...(typeof step === 'string' ? { status: 302, location: at(step) } : step && { status: step }),
  }))
  const fault = diagnoseUrl(route, answers, app)
  return fault ? `${fault.isBroken ? '!' : ''}${fault.cause}; ${fault.steps[0]?.text}` : ''
}

describe('the diagnosis of a URL', () => {
  test('accepts what working sites answer', () => {
    for (const status of [200, 401, 403, 404, 405, 415, 426, 501])
      assert.equal(diagnose({}, [status]), '')
    assert.equal(
      diagnose({ path: '/api' }, [404], { protocol: 'http', servesOtherPath: false }),
      '',
    )
    assert.equal(diagnose({}, ['/login', 404], { servesOtherPath: true }), '')
    assert.equal(diagnose({ path: '/app' }, ['/login', 200]), '')
    assert.equal(diagnose({}, ['https://login.example.com:3000/']), '')
    assert.equal(diagnose({ scheme: 'http' }, ['https://login.example.com/']), '')
    assert.equal(diagnose({ name: 'localhost' }, ['https://localhost:9000/']), '')
    assert.equal(diagnose({}, [...Array(MAX_REDIRECTS).fill('/next'), 200]), '')
    assert.equal(diagnose({}, []), '')
    assert.equal(diagnose({ protocol: 'h2c' }, [502], { protocol: 'h2c' }), '')
  })

  test('names the cause and the key', () => {
    const cases: [string, RegExp][] = [
      [
        diagnose({ protocol: 'h2c' }, [502], { protocol: 'https' }),
        /^!web speaks TLS.*protocol: https$/,
      ],
      [
        diagnose({ path: '/app', strip_path: true }, [404], { servesOtherPath: true }),
        /^!.*remove strip_path/,
      ],
      [
        diagnose({ path: '/app' }, ['/apple', 404]),
        /^!web redirects to \/apple, which is outside.*strip_path: true/,
      ],
      [diagnose({}, ['http://a.test:3000/']), /^!web redirects to http:\/\/a.test:3000,/],
      [diagnose({}, ['http://web/']), /^!web redirects to http:\/\/web,/],
      [diagnose({}, Array(MAX_REDIRECTS + 1).fill('/')), /^!web redirects in a loop/],
      [diagnose({}, [502], { protocol: 'http' }), /^!the answer is 502/],
      [diagnose({ protocol: 'h2c' }, [502]), /^!the answer is 502/],
      [diagnose({ protocol: 'h2c' }, [503], { protocol: 'h2c' }), /^!the answer is 503/],
      [diagnose({ protocol: 'https' }, [503], { protocol: 'http' }), /remove protocol/],
      [diagnose({ path: '/app' }, [404], { servesOtherPath: true }), /^!.*strip_path: true/],
      [diagnose({}, ['/login', 504]), /^!the answer is 504/],
    ]
    for (const [result, expected] of cases) assert.match(result, expected)
  })

  test('keeps a URL that may work for other requests', () => {
    assert.match(diagnose({}, [undefined]), /^web has not answered in time/)
    assert.match(diagnose({}, [400]), /^web answers 400/)
    assert.match(diagnose({ scheme: 'http' }, ['https://a.test/']), /^web redirects to HTTPS/)
  })

  test('asks the app only if that can explain the answer', () => {
    const needs = (keys: Partial<Route>) =>
      [200, 400, 401, 403, 404, 500, 502, 503].filter((status) =>
        needsAppFacts({ ...ROUTE, ...keys }, { url: at('/'), status }),
      )
    assert.deepEqual(needs({}), [400, 502, 503])
    assert.deepEqual(needs({ path: '/app', allow: [] }), [400, 401, 403, 404, 502, 503])
  })
})

describe('a published port of a routed service', () => {
  const warn = (port: Partial<PublishedPort>, keys: Partial<Route> = {}): string => {
    const spec = on()
    const ports = [{ target: 3000, published: '8080', protocol: 'tcp' as const, ...port }]
    const specs = { web: { ...spec, networking: { ...spec.networking!, ports } } }
    const settings = { ingress: { routes: { web: [{ ...ROUTE, ...keys }] } } }
    return warnOfPlainPorts({ specs, settings })
      .map((verdict) => ('text' in verdict ? verdict.text : ''))
      .join()
  }

  test('gets a warning if it bypasses TLS', () => {
    assert.match(warn({}), /in plain HTTP, at a port of every host; .*expose: \["3000"\]/)
  })

  test('gets none if it is another port, on the loopback, or has TLS', () => {
    const texts = [
      warn({ target: 22 }),
      warn({ protocol: 'udp' }),
      warn({ address: '127.0.0.1' }),
      warn({}, { protocol: 'https' }),
    ]
    assert.deepEqual(texts, ['', '', '', ''])
  })
})
