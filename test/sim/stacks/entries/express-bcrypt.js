import bcrypt from 'bcrypt'
import express from 'express'
import { get, PORT, probe } from './kit.js'

const logIn = async () => bcrypt.compare('secret', await bcrypt.hash('secret', 8))
express()
  .get('/', (request, response) => logIn().then((isValid) => response.json(isValid)))
  .listen(PORT)
probe(async () => (await get('/')).json())
