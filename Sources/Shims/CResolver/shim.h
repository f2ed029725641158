#pragma once
#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <netinet/in.h>
#include <resolv.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

// glibc's resolver keeps its state in a structure of unions and bit fields, and reads answers by macros. Swift sees plain
// functions and numbers instead.

static const int amas_dns_no_such_name = -HOST_NOT_FOUND;
static const int amas_dns_no_such_record = -NO_DATA;

/// An IPv4 address and a port, both in the order of this machine's bytes.
struct amas_name_server {
    uint32_t address;
    uint16_t port;
};

/// Asks for the records of one type. Blocks for at most twice `seconds` a server.
/// With a `count` of 0 the name servers of /etc/resolv.conf are asked.
/// Returns the length of the answer, or one of the numbers above, or another negative one where no server has an answer.
static inline int amas_dns_ask(
    const char *name, int type, const struct amas_name_server *servers, int count, int seconds, unsigned char *answer, int size)
{
    struct __res_state state;
    memset(&state, 0, sizeof state);
    if (res_ninit(&state) != 0) return -NO_RECOVERY;
    state.options |= RES_USE_EDNS0;
    state.retrans = seconds;
    state.retry = 2;
    if (count > 0) {
        // Those of IPv6 are kept apart from the list, and would not be freed once they are beyond its end.
        for (int place = 0; place < state.nscount; place++) {
            free(state._u._ext.nsaddrs[place]);
            state._u._ext.nsaddrs[place] = NULL;
        }
        state.nscount = count < MAXNS ? count : MAXNS;
        for (int place = 0; place < state.nscount; place++) {
            struct sockaddr_in *address = &state.nsaddr_list[place];
            memset(address, 0, sizeof *address);
            address->sin_family = AF_INET;
            address->sin_port = htons(servers[place].port);
            address->sin_addr.s_addr = htonl(servers[place].address);
            state._u._ext.nssocks[place] = -1;
        }
    }
    int length = res_nquery(&state, name, ns_c_in, type, answer, size);
    int failure = state.res_h_errno > 0 ? state.res_h_errno : NO_RECOVERY;
    res_nclose(&state);
    if (length < 0) return -failure;
    return length < size ? length : size;
}

/// One record of an answer; `start` and `length` say where in the answer its data lie.
struct amas_dns_record {
    int type;
    uint32_t lifetime;
    int start;
    int length;
};

/// Reads the record at `place` of the answer section, and the name that it belongs to. False where there is none.
static inline bool amas_dns_read(
    const unsigned char *answer, int size, int place, struct amas_dns_record *record, unsigned char *owner, size_t owner_size)
{
    ns_msg message;
    ns_rr parsed;
    if (ns_initparse(answer, size, &message) != 0 || place >= ns_msg_count(message, ns_s_an)) return false;
    if (ns_parserr(&message, ns_s_an, place, &parsed) != 0) return false;
    record->type = ns_rr_type(parsed);
    record->lifetime = ns_rr_ttl(parsed);
    record->start = (int)(ns_rr_rdata(parsed) - answer);
    record->length = ns_rr_rdlen(parsed);
    strncpy((char *)owner, ns_rr_name(parsed), owner_size - 1);
    owner[owner_size - 1] = 0;
    return true;
}

/// Reads the name at a place of the answer, which may refer to others in it. False where it is malformed.
static inline bool amas_dns_name(
    const unsigned char *answer, int size, int place, unsigned char *name, size_t name_size)
{
    return ns_name_uncompress(answer, answer + size, answer + place, (char *)name, name_size) >= 0;
}
