import { connect } from 'ashlar'

await connect().table('playground', { values: 'text', merge: 'latest' }).put('node', 'tea')
