import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { load, loadProblems } from '../load.ts'

const nodeFile = (template: string) =>
  `children:\n  app:\n    image: a\n    templates: [${template}]\n`

describe('templates', () => {
  test('are read relative to serfnode.yml', async () => {
    const files = { '/app/list.liquid': '{{ self.name }}' }
    const template =
      '{source: list.liquid, target: /list, check: "cat {file}", signal: hup, every: 5s}'
    const { settings } = await load(nodeFile(template), { files })
    assert.deepEqual(settings.children[0]?.templates, [
      {
        text: '{{ self.name }}',
        path: '/list',
        check: ['cat', '{file}'],
        signal: 'SIGHUP',
        every: 5000,
        uid: 0,
        gid: 0,
        mode: 0o644,
      },
    ])
  })

  const invalid: [string, RegExp][] = [
    ['{target: /x}', /expected one of source and content/],
    ['{source: a, target: /x}', /cannot read .*a: no such file/],
    ['{content: "{% for a in b %}", target: /x}', /content: .*not closed.*line:1/],
    ['{content: "{{ a | nope }}", target: /x}', /content: undefined filter: nope/],
    ['{content: a, target: x}', /expected an absolute path/],
  ]
  for (const [yaml, expected] of invalid) {
    test(`${yaml} is rejected with the reason`, async () => {
      assert.match((await loadProblems(nodeFile(yaml))).join(), expected)
    })
  }
})
