import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { formatRecords } from '../../../src/cli/compose/format/format-records.ts'

const RECORDS = [
  {
    Name: 'shop-web-1',
    ExitCode: 0,
    Ports: [{ URL: '::', Port: 80 }],
    Label: (key: string) => `<${key}>`,
  },
  { Name: 'db', ExitCode: 3, Ports: [], Label: () => '' },
]

const format = (text?: string): string =>
  formatRecords(RECORDS, text, { columns: ['Name', 'ExitCode'], titles: { Name: 'CONTAINER' } })

describe('--format', () => {
  const cases = {
    table: 'CONTAINER    EXIT CODE\nshop-web-1   0\ndb           3\n',
    'table {{.ExitCode}}\\t{{upper .Name}}':
      'EXIT CODE   CONTAINER\n0           SHOP-WEB-1\n3           DB\n',
    '{{.Name}}\\t{{.Ports}}': 'shop-web-1\t[{:: 80}]\ndb\t[]\n',
    '{{ .Name | json }}': '"shop-web-1"\n"db"\n',
    '{{.Label "a}}b"}}': '<a}}b>\n\n',
    '{{range .Ports}}{{.Port}}{{else}}none{{end}}': '80\nnone\n',
    '{{if .Ports}}{{(index .Ports 0).Port}}{{else if eq .ExitCode 3}} {{- "x" -}} {{end}}':
      '80\nx\n',
    '{{printf "%-4.3s|%2d" (index (split .Name "-") 0) (len .Ports)}}': 'sho | 1\ndb  | 0\n',
  }
  for (const [template, expected] of Object.entries(cases))
    test(`renders ${template}`, () => assert.equal(format(template), expected))

  test('json is one object per line, as is {{json .}}', () => {
    assert.equal(format('json').split('\n')[1], '{"Name":"db","ExitCode":3,"Ports":[]}')
    assert.equal(format('{{json .}}'), format('json'))
  })

  const refusals = {
    '{{.constructor}}': /no field constructor; there are: Name, ExitCode/,
    '{{.Name': /a \{\{ is not closed/,
    '{{range .Ports}}': /has no \{\{end\}\}/,
    '{{end}}': /unexpected/,
    '{{range $p := .Ports}}{{end}}': /\$p is not supported/,
    '{{title .Name}}': /the function title is not supported/,
    '{{index .Ports 0}}': /out of range/,
  }
  for (const [template, expected] of Object.entries(refusals))
    test(`refuses ${template}`, () => assert.throws(() => format(template), expected))

  test('escapes control characters in values', () => {
    assert.equal(
      formatRecords([{ A: '\x1b[2J' }], '{{.A}}', { columns: [], titles: {} }),
      '\\x1b[2J\n',
    )
  })
})
