import postgres from 'postgres'
import { probe } from './kit.js'

const sql = postgres(process.env.DATABASE_URL)
const increment = async (number) => (await sql`select ${number}::int + 1 as sum`)[0].sum
// Concurrent statements use several connections, and a failed statement must not affect the others.
probe(() =>
  Promise.all([increment(1), sql`select ${1} from absent`.catch(({ code }) => code), increment(2)]),
)
