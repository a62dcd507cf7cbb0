import bcrypt from 'bcryptjs'
import dotenv from 'dotenv'
import express from 'express'
import session from 'express-session'
import helmet from 'helmet'
import jwt from 'jsonwebtoken'
import morgan from 'morgan'
import cron from 'node-cron'
import winston from 'winston'
import { get, PORT, probe } from './kit.js'

dotenv.config({ path: `${process.env.HOME}/.env` })
const log = winston.createLogger({ transports: [new winston.transports.Console()] })
cron.schedule('*/20 * * * * *', () => log.info('tick'))

async function visit(state) {
  await bcrypt.hash('secret', 5)
  const token = jwt.sign({ visits: (state.visits ?? 0) + 1 }, 'key', { expiresIn: 60 })
  state.visits = jwt.verify(token, 'key').visits
  log.info(state.id)
  return { visits: state.visits }
}

express()
  .set('view engine', 'ejs')
  .set('views', `${import.meta.dirname}/views`)
  .use(
    helmet(),
    morgan('tiny'),
    session({ secret: 'secret', resave: false, saveUninitialized: true }),
  )
  .get('/', (request, response) =>
    visit(request.session).then((data) => response.render('visits', data)),
  )
  .listen(PORT)
probe(async () => {
  const first = await get('/')
  const [cookie] = first.headers.get('set-cookie').split(';')
  return [await first.json(), await (await get('/', { headers: { cookie } })).json()]
})
