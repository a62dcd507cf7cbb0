import express from 'express'
import { jwtVerify, SignJWT } from 'jose'
import { get, PORT, probe } from './kit.js'

const key = new Uint8Array(32)
const userOf = async ({ headers }) => (await jwtVerify(headers.authorization, key)).payload.sub
express()
  .get('/', (request, response) => userOf(request).then((user) => response.json(user)))
  .listen(PORT)
probe(async () => {
  const authorization = await new SignJWT({ sub: 'ann' })
    .setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime('1m')
    .sign(key)
  return (await get('/', { headers: { authorization } })).json()
})
