package org.ashlar.client;

import java.net.ProtocolException;
import java.util.List;

/** The ring as a node reports it. */
final class RingResponse {
    record Member(String id, String address, String datacentre) {}

    /** A token range. {@code owner} is an index into the members, and is negative if the claim is malformed. */
    record Claim(long first, int owner) {}

    /** A table that is serial or has key groups. The separator is empty if it has none. */
    record TableInfo(String name, byte[] separator, boolean isSerial) {}

    long epoch;
    long addressesVersion;
    List<Member> members = List.of();
    List<Claim> claims = List.of();
    List<TableInfo> tables = List.of();
    String tokenFunction = "";

    static RingResponse read(WireReader in) throws ProtocolException {
        RingResponse ring = new RingResponse();
        for (int id; (id = in.field()) != 0;) {
            switch (id) {
                case Api.RING_RESPONSE_EPOCH -> ring.epoch = in.i64();
                case Api.RING_RESPONSE_ADDRESSES -> ring.addressesVersion = in.i64();
                case Api.RING_RESPONSE_TOKEN_FUNCTION -> ring.tokenFunction = in.text();
                case Api.RING_RESPONSE_MEMBERS -> ring.members = in.structs(RingResponse::readMember);
                case Api.RING_RESPONSE_CLAIMS -> ring.claims = in.structs(RingResponse::readClaim);
                case Api.RING_RESPONSE_TABLES -> ring.tables = in.structs(RingResponse::readTable);
                default -> in.skip();
            }
        }
        return ring;
    }

    private static Member readMember(WireReader in) throws ProtocolException {
        String node = "";
        String address = "";
        String datacentre = "";
        for (int id; (id = in.field()) != 0;) {
            switch (id) {
                case Api.RING_MEMBER_NODE -> node = in.text();
                case Api.RING_MEMBER_ADDRESS -> address = in.text();
                case Api.RING_MEMBER_DATACENTRE -> datacentre = in.text();
                default -> in.skip();
            }
        }
        return new Member(node, address, datacentre);
    }

    private static Claim readClaim(WireReader in) throws ProtocolException {
        String first = "";
        int owner = 0;
        for (int id; (id = in.field()) != 0;) {
            switch (id) {
                case Api.RING_CLAIM_FIRST -> first = in.text();
                case Api.RING_CLAIM_OWNER -> owner = in.i32();
                default -> in.skip();
            }
        }
        try {
            return new Claim(Long.parseUnsignedLong(first, 16), owner);
        } catch (NumberFormatException e) {
            return new Claim(0, -1);
        }
    }

    private static TableInfo readTable(WireReader in) throws ProtocolException {
        String name = "";
        byte[] separator = Response.EMPTY;
        boolean isSerial = false;
        for (int id; (id = in.field()) != 0;) {
            switch (id) {
                case Api.RING_TABLE_NAME -> name = in.text();
                case Api.RING_TABLE_GROUP_BY -> separator = in.bytes();
                case Api.RING_TABLE_SERIAL -> isSerial = in.flag();
                default -> in.skip();
            }
        }
        return new TableInfo(name, separator, isSerial);
    }
}
