import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listRefused, renderProxyBundle } from '../../../src/network/ingress/render-bundle.ts'
import { fuzz } from '../../support/fuzz.ts'
import { issue, rsaKey, SETTINGS, toInput, toRoute, USERS } from './inputs.ts'

describe("the proxy's bundle", () => {
  const pair = issue('shop.test')
  const hash = USERS[0]?.hash ?? ''

  test('takes no text of a record for configuration', () =>
    fuzz({ runs: 400, outcomes: ['served', 'refused'] }, (random) => {
      const syntax = [
        '\n',
        '\r',
        ' ',
        '\t',
        '"',
        "'",
        '\\',
        '#',
        '${',
        '%[',
        ',',
        ')',
        '\0',
        '\n=== ',
      ]
      const spoil = (text: string) => {
        const at = random.pick([0, text.length, random.below(text.length)])
        return random.below(10)
          ? text
          : `${text.slice(0, at)}${random.pick(syntax)}smuggled${text.slice(at)}`
      }
      const route = toRoute('shop.test', {
        name: spoil('shop.test'),
        path: spoil('/api'),
        address: spoil('10.0.0.1'),
        strip_path: true,
        redirect_from: [spoil('www.test')],
        allow: [spoil('10.0.0.0/8')],
        users: [{ name: spoil('ann'), hash: spoil(hash) }],
      })
      const input = toInput({
        routes: [route, toRoute('good.test', { address: '10.0.0.2' })],
        certificates: new Map([
          [spoil('shop.test'), { chain: spoil(pair.chain), key: spoil(pair.key) }],
        ]),
        thumbprint: spoil('thumbprint'),
        hiddenRanges: [spoil('10.1.0.0/24')],
        settings: {
          ...SETTINGS,
          trustedProxies: { via: 'x-forwarded-for', ranges: [spoil('::1/128')] },
        },
      })
      const bundle = renderProxyBundle(input)
      assert.doesNotMatch(bundle, /smuggled/)
      assert.match(bundle, /server router 10\.0\.0\.2:80 /)
      return listRefused(input).length > 0 ? 'refused' : 'served'
    }))

  test('does not depend on the order of its input', () => {
    const render = (...names: string[]) =>
      renderProxyBundle(
        toInput({
          routes: names.map((name) => toRoute(name)),
          certificates: new Map(names.map((name) => [name, pair])),
        }),
      )
    assert.equal(render('a.test', 'b.test'), render('b.test', 'a.test'))
  })

  test('leaves out and names a certificate that is weak, damaged, or of another key', () => {
    for (const bad of [
      issue('shop.test', rsaKey(1024)),
      { ...pair, chain: '' },
      { ...pair, key: issue('shop.test').key },
    ]) {
      assert.deepEqual(listRefused(toInput({ certificates: new Map([['shop.test', pair]]) })), [])
      const input = toInput({ certificates: new Map([['shop.test', bad]]) })
      assert.doesNotMatch(renderProxyBundle(input), /BEGIN/)
      assert.match(listRefused(input).join(), /certificate of shop.test/)
    }
  })

  test('refuses a hash that would keep the proxy busy', () => {
    const users = [{ name: 'ann', hash: hash.replace('04', '31') }]
    assert.deepEqual(listRefused(toInput({ routes: [toRoute('shop.test', { users })] })), [
      'a route of shop.test is invalid',
    ])
  })
})
