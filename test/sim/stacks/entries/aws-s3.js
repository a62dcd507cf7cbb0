import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { PEER_URL, probe, serveOk } from './kit.js'

serveOk()
const credentials = { accessKeyId: 'test', secretAccessKey: 'test' }
const client = new S3Client({
  endpoint: PEER_URL,
  region: 'test',
  forcePathStyle: true,
  credentials,
})
const object = { Bucket: 'files', Key: 'a' }
probe(async () => {
  await client.send(new PutObjectCommand({ ...object, Body: 'x' }))
  return (await client.send(new GetObjectCommand(object))).Body.transformToString()
})
