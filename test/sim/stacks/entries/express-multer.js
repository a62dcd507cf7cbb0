import express from 'express'
import multer from 'multer'
import { get, PORT, probe } from './kit.js'

const upload = multer({ dest: process.env.HOME }).single('file')
express()
  .post('/', upload, (request, response) => response.json(request.file.size))
  .listen(PORT)
probe(async () => {
  const body = new FormData()
  body.set('file', new Blob(['x'.repeat(200_000)]), 'a.txt')
  return (await get('/', { method: 'POST', body })).json()
})
