/**
 * A flat program with groups. A router sends each request to the group of its key. The group's
 * leader answers once a majority of its own voters has accepted the request.
 *
 * A voter records the residues of its keys, so a message that crossed groups would break `apart`.
 */
export const groupedVoting = `param f = 1
param shards = 2

role client external
role router {
  submit@l(k, c, id) :~ request(c, id, k), leader(l)
}
role leader groups shards {
  relation vote(v: voter, k: int, c: client, id: int)
  relation tally(k: int, c: client, id: int, n: int)

  ask@v(k, c, id) :~ submit(k, c, id), voter(v)
  vote(v, k, c, id) :- accepted(v, k, c, id)
  persist vote
  tally(k, c, id, count<v>) :- vote(v, k, c, id)
  reply@c(id, k) :~ accepted(_, k, c, id), tally(k, c, id, n), n > f
}
role voter[2 * f + 1] groups shards {
  relation class(n: int)

  class(k % shards) :- ask(k, _, _)
  persist class
  accepted@l(me, k, c, id) :~ ask(k, c, id), leader(l)
}

channel request(c: client, id: int, k: int): client -> router
channel submit(k: int, c: client, id: int): router -> leader
channel ask(k: int, c: client, id: int): leader -> voter
channel accepted(v: voter, k: int, c: client, id: int): voter -> leader
channel reply(id: int, k: int): leader -> client

invariant apart now: class(a), class(b) => a == b

workload {
  issue request(me, id, key) to router until reply(id, _)
  keys 6
  clients 4
  retry 100
}
`;
