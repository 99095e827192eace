// This script runs the Stratum server and the job manager of stratum-pool-sha256 on a made-up
// block, without a Bitcoin node. It prints its address, and its verdict on each share.
import { createHash } from 'node:crypto';
import { createServer } from 'node:net';
import JobManager from 'stratum-pool-sha256/lib/jobManager.js';
import stratum from 'stratum-pool-sha256/lib/stratum.js';

const difficulty = Number(process.argv[2]);
const report = console.log;
console.log = () => {}; // The library prints several lines for each share.
const digest = (text) => createHash('sha256').update(text).digest('hex');

const jobs = new JobManager({
  coin: { algorithm: 'sha256', reward: 'POW' },
  poolAddressScript: Buffer.from('51', 'hex'),
  recipients: [],
});
jobs.processTemplate({
  version: 0x20000000,
  height: 900000,
  bits: '1703a30c',
  curtime: Math.floor(Date.now() / 1000),
  previousblockhash: digest('previous block'),
  coinbasevalue: 312500000,
  coinbaseaux: { flags: '' },
  transactions: ['01', '02', '03', '04', '05'].map((data) => ({ data, txid: digest(data) })),
});
jobs.on('share', (share) => report(share.error ? `rejected ${share.error}` : `accepted ${share.worker}`));

// The library's own listener would take every interface, so it gets no port.
const server = new stratum.Server({ ports: {}, connectionTimeout: 600 }, (ip, port, worker, password, answer) =>
  answer({ authorized: password === 'secret', error: null }),
);
server.on('client.connected', (client) => {
  client.on('subscription', (params, answer) => {
    answer(null, jobs.extraNonceCounter.next(), jobs.extraNonce2Size);
    client.sendDifficulty(difficulty);
    client.sendMiningJob(jobs.currentJob.getJobParams());
  });
  client.on('submit', (share, answer) => {
    const verdict = jobs.processShare(share.jobId, client.previousDifficulty, client.difficulty, client.extraNonce1,
      share.extraNonce2, share.nTime, share.nonce, client.remoteAddress, client.socket.localPort, share.name);
    answer(verdict.error, verdict.result);
  });
});
const listener = createServer((socket) => server.handleNewClient(socket));
listener.listen(0, '127.0.0.1', () => report(`listening 127.0.0.1:${listener.address().port}`));
