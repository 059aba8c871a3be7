// The functions of costly-functions.ir. Each derives a key with a fixed number of PBKDF2 rounds,
// which takes about the declared 250 microseconds on a current server core. Both are pure.

import { pbkdf2Sync } from 'node:crypto';

const rounds = 440;

function stretch(text, salt) {
  return pbkdf2Sync(text, salt, rounds, 8, 'sha256').toString('hex');
}

export function decrypt(text) {
  return stretch(text, 'decrypt');
}

export function encrypt(text) {
  return stretch(text, 'encrypt');
}
