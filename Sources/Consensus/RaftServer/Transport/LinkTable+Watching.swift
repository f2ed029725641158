import NIOCore

/// What time does to the links: pings, silence, counters.
extension LinkTable {
    /// Once in each ping interval.
    func tick() {
        let now = NIODeadline.now()
        // After a pause of our own (a stopped process, a starved thread) the peers' bytes may still wait in the kernel:
        // whether they were silent is judged at the next tick, when those have been read.
        let wasAway = now - lastTick > limits.pingInterval + limits.pingInterval + limits.pingInterval
        let previousTick = lastTick
        lastTick = now
        for connection in Array(connections.values) {
            guard let hello = connection.established else { continue }
            if let refusal = policy.refusalOfMember(hello) {
                connection.end(.handshake(.refusedHere(refusal)))
            } else if !wasAway, connection.isReading, now - connection.lastHeard > limits.silenceLimit {
                connection.end(.timeout)
            } else if needsPing(connection, of: links[hello.node], since: previousTick, now: now) {
                pingIfUsed(connection)
            }
        }
        for link in links.values { publish(link) }
    }

    /// Traffic in both directions already shows both sides that the link works: heartbeats and their responses, or a
    /// ping of either side and its pong. The dialled connection receives only pongs, so it still needs a few within the
    /// silence limit.
    private func needsPing(
        _ connection: PeerConnection, of link: Link?, since previousTick: NIODeadline, now: NIODeadline
    ) -> Bool {
        guard let inbound = link?.accepted, inbound !== connection, connection.roundTrip.smoothed != nil,
            max(connection.lastSent, inbound.lastSent) > previousTick,
            max(connection.lastHeard, inbound.lastHeard) > previousTick
        else { return true }
        let silence: TimeAmount = now - connection.lastHeard
        return silence.nanoseconds >= limits.silenceLimit.nanoseconds / 8
    }

    /// The dialler pings; the other side learns from it that the connection lives. Who answers over an accepted
    /// connection wants its round-trip time, too.
    private func pingIfUsed(_ connection: PeerConnection) {
        switch connection.side {
        case .dialled:
            connection.ping()
        case .accepted:
            guard let node = connection.established?.node, links[node]?.path === connection else { return }
            connection.ping()
        }
    }

    private func publish(_ link: Link) {
        let both = [link.dialled, link.accepted].compactMap(\.self)
        for connection in both { count(connection, for: link) }
        let roundTrip = link.path?.roundTrip.smoothed
        link.shared.update { status, _ in status.roundTrip = roundTrip }
    }

    /// Adds to the link what `connection` brought since the last time.
    func count(_ connection: PeerConnection, for link: Link) {
        let new = connection.takeUncounted()
        link.shared.update { status, lastHeard in
            status.framesReceived += new.frames
            status.bytesReceived += new.bytes
            if let heard = lastHeard, heard > connection.lastHeard { return }
            lastHeard = connection.lastHeard
        }
    }
}
