//! Parts that several charts share: node lanes, strips of faults and operations, heat-map rows, time series and
//! violation markers.

#[cfg(feature = "pictures")]
pub(crate) mod fault_strip;
pub(crate) mod heat_rows;
#[cfg(feature = "pictures")]
pub(crate) mod lanes;
pub(crate) mod operation_strip;
pub(crate) mod time_series;
pub(crate) mod violations;
