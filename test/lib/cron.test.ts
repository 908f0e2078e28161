import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseCron } from '../../src/lib/cron.ts'

const [SPRING, AUTUMN] = [Date.parse('2027-03-28T00:00Z'), Date.parse('2027-10-31T00:00Z')]
const [BERLIN, HOUR_MS] = ['Europe/Berlin', 3_600_000]

const listTimes = (expression: string, zone: string | undefined, from: number, count: number) => {
  const { after } = parseCron(expression, zone)
  const times = [after(from)!]
  while (times.length < count) times.push(after(times.at(-1)!)!)
  return times
}

const format = (time: number): string => new Date(time).toISOString().slice(5, 16)

describe('a cron expression', () => {
  test('is in UTC without a zone, and may be a name', () => {
    const next = ['30 2 * * *', '@hourly', '@daily', '@weekly', '@monthly'].flatMap((each) =>
      listTimes(each, undefined, SPRING, 1),
    )
    assert.deepEqual(next.map(format), [
      '03-28T02:30',
      '03-28T01:00',
      '03-29T00:00',
      '04-04T00:00',
      '04-01T00:00',
    ])
  })

  test('with a fixed time matches once on both days when the clocks change', () => {
    const times = [SPRING, AUTUMN].flatMap((day) => listTimes('30 2 * * *', BERLIN, day, 2))
    assert.deepEqual(times.map(format), [
      '03-28T01:00',
      '03-29T00:30',
      '10-31T00:30',
      '11-01T01:30',
    ])
  })

  test('with * in its minute or hour keeps its interval on both days', () => {
    for (const day of [SPRING, AUTUMN])
      for (const [expression, hours] of [
        ['*/15 * * * *', 0.25],
        ['0 * * * *', 1],
        ['@hourly', 1],
      ] as const) {
        const expected = Array.from({ length: 12 }, (_, at) => day + at * hours * HOUR_MS)
        assert.deepEqual(
          listTimes(expression, BERLIN, day - 1, 12).map(format),
          expected.map(format),
        )
      }
  })

  test('gives the same next and last time at any moment as stepping through its times does', () => {
    for (const day of [SPRING, AUTUMN])
      for (const expression of ['30 2 * * *', '15,45 1-3 * * *', '*/20 2 * * *', '10 * * * *']) {
        const { after, lastBetween } = parseCron(expression, BERLIN)
        const times = listTimes(expression, BERLIN, day - 24 * HOUR_MS, 30)
        for (let now = day; now < day + 2.5 * HOUR_MS; now += HOUR_MS / 6) {
          const at = times.findIndex((time) => time > now)
          assert.deepEqual(
            [lastBetween(times[0]!, now), after(now)],
            times.slice(at - 1, at + 1),
            `${expression} at ${format(now)}`,
          )
        }
      }
  })

  test('needs both day fields if one begins with *, and otherwise either', () => {
    const cases: Record<string, (day: number, weekday: number) => boolean> = {
      '0 0 1-7 * */7': (day, weekday) => day <= 7 && weekday === 0,
      '0 0 */2 * 1': (day, weekday) => day % 2 === 1 && weekday === 1,
      '0 0 0 */10 * */2': (day, weekday) => day % 10 === 1 && weekday % 2 === 0,
      '0 0 */2 * *': (day) => day % 2 === 1,
      '0 0 1-31/2 * 1': (day, weekday) => day % 2 === 1 || weekday === 1,
      '0 0 1,15 * 5': (day, weekday) => day === 1 || day === 15 || weekday === 5,
    }
    const days = Array.from({ length: 800 }, (_, at) => new Date(SPRING + at * 24 * HOUR_MS))
    for (const [expression, matches] of Object.entries(cases)) {
      const expected = days.filter((day) => matches(day.getUTCDate(), day.getUTCDay())).map(Number)
      assert.deepEqual(listTimes(expression, undefined, SPRING - 1, expected.length), expected)
      const last = parseCron(expression).lastBetween(expected[0]!, Number(days.at(-1)))
      assert.equal(last, expected.at(-1))
    }
  })

  test('finds the last of a billion times', () => {
    assert.equal(parseCron('* * * * * *').lastBetween(0, SPRING + 999), SPRING)
  })
})
