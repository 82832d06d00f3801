//! A machine's two network interfaces, as rtnetlink(7) and netdevice(7) describe them to programs.

use std::net::Ipv4Addr;

use nix::libc;

/// The netlink port of every socket.
pub(in crate::traced) const PORT: u32 = 1;
const HEADER_BYTES: usize = 16;
/// The size of `struct ifreq`, and of the name at its start.
pub(in crate::traced) const REQUEST_BYTES: usize = 40;
const NAME_BYTES: usize = 16;

pub(in crate::traced) struct Interface {
    index: u32,
    name: &'static str,
    hardware: u16,
    flags: i32,
    mtu: u32,
    address: Ipv4Addr,
    prefix: u8,
}

/// Returns the interfaces of the host with `address`.
pub(in crate::traced) fn all(address: Ipv4Addr) -> [Interface; 2] {
    let up = libc::IFF_UP | libc::IFF_RUNNING;
    let (hardware, flags) = (libc::ARPHRD_LOOPBACK, up | libc::IFF_LOOPBACK);
    [
        Interface {
            index: 1,
            name: "lo",
            hardware,
            flags,
            mtu: 65_536,
            address: Ipv4Addr::LOCALHOST,
            prefix: 8,
        },
        Interface {
            index: 2,
            name: "eth0",
            hardware: libc::ARPHRD_ETHER,
            flags: up,
            mtu: 1500,
            address,
            prefix: 16,
        },
    ]
}

/// Returns the datagrams that answer a netlink request. Tables other than those of links and addresses are empty.
pub(in crate::traced) fn answer(request: &[u8], address: Ipv4Addr) -> Vec<Vec<u8>> {
    let Some(header) = request.first_chunk::<HEADER_BYTES>() else { return Vec::new() };
    let message = |kind: u16, body: &[u8]| {
        let (length, flags) = ((HEADER_BYTES + body.len()) as u32, libc::NLM_F_MULTI as u16);
        let sequence = &header[8..12];
        [
            &length.to_ne_bytes()[..],
            &kind.to_ne_bytes(),
            &flags.to_ne_bytes(),
            sequence,
            &PORT.to_ne_bytes(),
            body,
        ]
        .concat()
    };
    let table = match u16::from_ne_bytes([header[4], header[5]]) {
        libc::RTM_GETLINK => all(address).map(|one| message(libc::RTM_NEWLINK, &one.link())).concat(),
        libc::RTM_GETADDR => all(address).map(|one| message(libc::RTM_NEWADDR, &one.addresses())).concat(),
        _ => Vec::new(),
    };
    [table, message(libc::NLMSG_DONE as u16, &[0; 4])].into_iter().filter(|bytes| !bytes.is_empty()).collect()
}

impl Interface {
    /// Returns whether a `struct ifreq` names this interface.
    pub(in crate::traced) fn is_named(&self, request: &[u8], command: u64) -> bool {
        if command == libc::SIOCGIFNAME {
            return request[NAME_BYTES..].starts_with(&self.index.to_ne_bytes());
        }
        request.split(|byte| *byte == 0).next() == Some(self.name.as_bytes())
    }

    /// Returns the `struct ifreq` that answers an `ioctl`.
    pub(in crate::traced) fn describe(&self, command: u64) -> Option<Vec<u8>> {
        let address = |address: Ipv4Addr| [[libc::AF_INET as u8, 0, 0, 0], address.octets()].concat();
        let value = match command {
            libc::SIOCGIFADDR => address(self.address),
            libc::SIOCGIFBRDADDR | libc::SIOCGIFDSTADDR => address(Ipv4Addr::UNSPECIFIED),
            libc::SIOCGIFNETMASK => address(Ipv4Addr::from_bits(u32::MAX << (32 - self.prefix))),
            libc::SIOCGIFFLAGS => self.flags.to_ne_bytes().into(),
            libc::SIOCGIFMTU => self.mtu.to_ne_bytes().into(),
            libc::SIOCGIFINDEX | libc::SIOCGIFNAME => self.index.to_ne_bytes().into(),
            libc::SIOCGIFHWADDR => [&self.hardware.to_ne_bytes()[..], &self.mac()].concat(),
            _ => return None,
        };
        let mut request = self.name.as_bytes().to_vec();
        request.resize(NAME_BYTES, 0);
        request.extend(value);
        request.resize(REQUEST_BYTES, 0);
        Some(request)
    }

    fn mac(&self) -> [u8; 6] {
        let [a, b, c, d] = self.address.octets();
        if self.address.is_loopback() { [0; 6] } else { [2, 0, a, b, c, d] }
    }

    /// Returns a `struct ifinfomsg` with its attributes.
    fn link(&self) -> Vec<u8> {
        [
            &[0, 0][..],
            &self.hardware.to_ne_bytes(),
            &self.index.to_ne_bytes(),
            &self.flags.to_ne_bytes(),
            &[0; 4],
            &attribute(libc::IFLA_IFNAME, &[self.name.as_bytes(), &[0]].concat()),
            &attribute(libc::IFLA_MTU, &self.mtu.to_ne_bytes()),
            &attribute(libc::IFLA_ADDRESS, &self.mac()),
        ]
        .concat()
    }

    /// Returns a `struct ifaddrmsg` with its attributes.
    fn addresses(&self) -> Vec<u8> {
        [
            &[libc::AF_INET as u8, self.prefix, 0, 0][..],
            &self.index.to_ne_bytes(),
            &attribute(libc::IFA_ADDRESS, &self.address.octets()),
            &attribute(libc::IFA_LOCAL, &self.address.octets()),
            &attribute(libc::IFA_LABEL, &[self.name.as_bytes(), &[0]].concat()),
        ]
        .concat()
    }
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut bytes = [&(4 + value.len() as u16).to_ne_bytes()[..], &kind.to_ne_bytes(), value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}
